using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands.Paying;
using BloomCoin.Cli.Http;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Signing;

/// <summary>bloom rekey OLD NEW</summary>
public sealed class RekeyCommand
{
    private const string Description = """
        Replaces the key of an address, which keeps its coins, its ids and its history. NEW then names that address, so a program needs only
        this file, and OLD can neither pay nor cancel. The command ends with 0 when it is final that NEW alone signs for the address. If the
        address has further signers, the command lists them and asks. After any failure, repeat it, and keep both files until then.
        """;

    private const string Repeat = "keep both files, and repeat the command";

    private readonly CommandContext _context;
    private readonly string _oldPath, _newPath;

    /// <summary>The password of the old key; null if it has none.</summary>
    private string? _password;

    private RekeyCommand(CommandContext context, string oldPath, string newPath) =>
        (_context, _oldPath, _newPath) = (context, oldPath, newPath);

    public static Command Create(CommandContext context, NodeOption node)
    {
        var old = new Argument<string>("OLD") { Description = "The key file that signs for the address now." };
        var next = new Argument<string>("NEW")
        {
            Description = "An unused key file from bloom keygen. If there is no such file, a key is generated, with the password of OLD.",
        };
        var json = new JsonOption("Print JSON.");
        var yes = new Option<bool>("--yes") { Description = "Do not ask before further signers of the address are removed." };
        var command = new Verb("rekey", Description, "bloom rekey old.key new.key") { old, next, yes, json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, api =>
            new RekeyCommand(context, parsed.GetRequiredValue(old), parsed.GetRequiredValue(next))
                .Run(api, parsed.GetValue(yes), parsed.GetValue(json), cancellation), cancellation));
        return command;
    }

    private async Task<int> Run(NodeApi api, bool isAgreed, bool asJson, CancellationToken cancellation)
    {
        var (opened, fault) = PayCommand.Open(_oldPath, () => _password = _context.AskPassword($"Password of {_oldPath}: "));
        using var old = opened;
        if (old is null) return _context.End(ExitCode.Unusable, fault!);

        var exists = Path.Exists(_newPath);
        (opened, fault) = exists ? OpenNew()
            : old.Agent is null ? (PrivateKey.Generate(), null)
            : (null, $"there is no file {_newPath}: make it with bloom keygen, with --agent if the new key is in an agent too");
        using var read = opened;
        if (read is null) return _context.End(ExitCode.Unusable, fault!);
        if (read.PublicKey == old.PublicKey) return _context.End(ExitCode.Unusable, $"{_oldPath} and {_newPath} have the same key");

        // Afterwards the file no longer pays from the address that it names now.
        if (read.Address != old.Address && read.Address != read.PublicKey)
            return _context.End(ExitCode.Refused, $"{_newPath} is in use for the address {read.Address}: name a new file");

        using var key = read.For(old.Address);
        using var wallet = new BloomWallet(api, old) { OnNote = line => _context.Error.WriteLine($"bloom: {line}") };
        try
        {
            await wallet.Rekey(key, isGenerated: !exists, async further =>
            {
                await AskToRemove(further, isAgreed, cancellation);
                Store(key, exists ? read : null);
            }, cancellation);
        }
        catch (PaymentException failure)
        {
            var isOpen = failure is not { Failure: PaymentFailure.Refused, Undecided: null };
            return _context.End(PaySession.CodeOf(failure), isOpen ? $"{failure.Message}: {Repeat}" : failure.Message);
        }
        catch (Exception failure) when (failure is SignerException or InvalidDataException)
        {
            return _context.End(ExitCode.Unusable, $"{failure.Message}; {Repeat}");
        }
        catch (Exception failure) when (DraftFiles.IsFileFailure(failure))
        {
            return _context.End(ExitCode.Unusable, BlockFile.Describe("write", _newPath, failure));
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return _context.End(ExitCode.Stopped, $"stopped, but a node may have the change: {Repeat}");
        }

        var (address, signer) = (AddressText.Format(key.Address), AddressText.Format(key.PublicKey));
        var change = $"{_newPath} signs for {address}";
        var note = $"{_oldPath} still signs for any other address that has it as a signer: replace it there with bloom signers";
        if (asJson) await _context.Error.WriteLineAsync($"bloom: {note}");
        if (asJson) return _context.Report(change, new(address, signer, _newPath), SigningJson.Default.RekeyFacts);
        return _context.Report(change, sheet =>
        {
            sheet.Add("address", address);
            sheet.Add("key", signer);
            sheet.Add("state", $"final: {_newPath} alone signs for the address, and {_oldPath} does not. Keep a copy of {_newPath}");
            sheet.Add("note", note);
        });
    }

    /// <summary>Tries the password of the old key first, because a file that an earlier run has generated has that password.</summary>
    private (PrivateKey? Key, string? Fault) OpenNew() =>
        _password is not null && PayCommand.Open(_newPath, () => _password) is ({ } key, _) ? (key, null) : PayCommand.Open(_context, _newPath);

    private async Task AskToRemove(Hash256[] further, bool isAgreed, CancellationToken cancellation)
    {
        foreach (var signer in further) await _context.Error.WriteLineAsync($"bloom: the key {signer} signs for this address too");
        if (further.Length > 0 && !isAgreed && !await _context.Confirm("A thief may have added such a key. Remove each one?", cancellation))
            throw new PaymentException("nothing was changed: answer y or add --yes to remove every other signer, or use bloom signers");
    }

    /// <summary>Puts on the disk what the new key needs, before the chain learns of it.</summary>
    /// <param name="key">The new key with its address.</param>
    /// <param name="read">What its file has now; null if there is no file.</param>
    private void Store(PrivateKey key, PrivateKey? read)
    {
        KeyJournal.Copy(_oldPath, _newPath, mayDiffer: read?.Address == key.Address);
        if (read is null && _password is null) KeyFile.Create(_newPath, key);
        else if (read is null) KeyFile.Create(_newPath, key, _password!);
        else if (read.Address != key.Address) KeyFile.SetAddress(_newPath, key);
    }
}
