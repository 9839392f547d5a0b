using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Text;
using BloomCoin.Chain;
using Microsoft.Win32.SafeHandles;

namespace BloomCoin.Keys;

/// <summary>
/// Reads and writes a private key as a small text file: a line "address" and a line "seed" with 64 hexadecimal digits each. # begins
/// a comment. A byte order mark, UTF-16, blanks and other line ends do not matter. Instead of the seed, the file can have the key in the
/// form of <c>openssl pkey</c>, with or without a password, or a line "agent" with the socket of an SSH agent that holds the key.
/// A key that signs for another address than its own has its public key in a line "key".
/// </summary>
/// <remarks>
/// Protects the file like ssh does: it is created for the owner only (mode 600), never replaces another file, and is rejected while other
/// users can read it. The exception is a file of root that only its group can read, such as a Secret that Kubernetes mounts for a pod's
/// group: root has chosen who is in that group. PostgreSQL has the same rule for the key of its server. Error messages never quote the
/// content of the file, which may be the seed.
/// </remarks>
public static class KeyFile
{
    /// <summary>The longest file that is read, in bytes. A key file has about 200, but a wrong path can lead to any file.</summary>
    private const int MaxLength = 4096;

    private const char ByteOrderMark = '\ufeff';

    private const string BadNames = "it needs one line \"address\" and one line \"key\", with 64 hexadecimal digits each";

    private const UnixFileMode Others = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    /// <summary>Writes a key to a new file and flushes it to the disk.</summary>
    /// <exception cref="IOException">The file exists or cannot be written. After a crash it is whole or missing.</exception>
    /// <exception cref="UnauthorizedAccessException">The user may not write there.</exception>
    /// <exception cref="ArgumentException">An agent holds the key, so there is no seed.</exception>
    public static void Create(string path, PrivateKey key)
    {
        RequireSeed(key);
        Create(path, file => Write(file, key));
    }

    /// <summary>Encrypts a key with a password and writes it to a new file, which <c>openssl pkey</c> reads too.</summary>
    /// <inheritdoc cref="Create(string, PrivateKey)" path="/exception"/>
    public static void Create(string path, PrivateKey key, string password)
    {
        RequireSeed(key);
        Create(path, file => Write(file, key, password));
    }

    /// <summary>Writes a new file for a key that an SSH agent holds.</summary>
    internal static void CreateForAgent(string path, Hash256 address, string socket) => Create(path, file => file.Write(
        Encoding.UTF8.GetBytes($"# BloomCoin key: an SSH agent signs for the address\naddress {address}\nagent {socket}\n")));

    /// <summary>Makes an existing file name the address of <paramref name="key"/>, and returns when that is on the disk.</summary>
    /// <remarks>One write replaces the content, so the file keeps its owner, its permissions and its links.</remarks>
    /// <param name="path">The file from which the key was read.</param>
    /// <param name="key">The result of <see cref="PrivateKey.For"/>.</param>
    internal static void SetAddress(string path, PrivateKey key)
    {
        using var file = DurableFile.OpenLocked(path, FileMode.Open);
        using var reader = new StreamReader(file, leaveOpen: true);
        var kept = reader.ReadToEnd().ReplaceLineEndings("\n").Split('\n')
            .Where(line => FindLines(line, "address", out _) + FindLines(line, "key", out _) == 0);
        var content = Encoding.UTF8.GetBytes(NameLines(key) + string.Join('\n', kept));
        if (content.Length > MaxLength) throw new IOException($"it would have more than {MaxLength} bytes: remove its comments");

        // Blank lines cover the rest of a longer content, which a crash before a truncation would leave behind.
        file.Position = 0;
        file.Write([.. content, .. Enumerable.Repeat((byte)'\n', (int)Math.Max(0, file.Length - content.Length))]);
        DurableFile.Flush(file);
    }

    private static string NameLines(PrivateKey key) =>
        $"address {key.Address}\n{(key.PublicKey == key.Address ? "" : $"key {key.PublicKey}\n")}";

    private static void RequireSeed(PrivateKey key)
    {
        if (key.Agent is not null) throw new ArgumentException("a key in an agent has no seed to write", nameof(key));
    }

    private static void Create(string path, Action<Stream> write)
    {
        var (content, existed) = (new byte[MaxLength], Path.Exists(path));
        using var text = new MemoryStream(content);
        try
        {
            write(text);
            if (existed || !DurableFile.TryCreate(path, content.AsSpan(0, (int)text.Position)))
                throw new IOException("the file already exists");
        }
        catch (IOException)
            when (!existed && File.Exists(path) && content.AsSpan(0, (int)text.Position).SequenceEqual(File.ReadAllBytes(path)))
        {
            File.Delete(path);   // the disk may lose its name, and the next attempt would rely on it
            throw;
        }
        finally
        {
            CryptographicOperations.ZeroMemory(content);
        }
    }

    /// <summary>Reads a key, without contacting its agent. For a symbolic link, the permissions of its target count.</summary>
    /// <returns>The key, or a one-line description of what is wrong with the file.</returns>
    /// <exception cref="IOException">The file does not exist or cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">The user may not read it.</exception>
    public static (PrivateKey? Key, string? Fault) Read(string path) => Read(path, () => null);

    /// <inheritdoc cref="Read(string)"/>
    /// <param name="path">The path.</param>
    /// <param name="password">Returns the password, or null if there is none. It is called only for an encrypted key.</param>
    public static (PrivateKey? Key, string? Fault) Read(string path, Func<string?> password) =>
        Read<PrivateKey>(path, content => Parse(content, _ => password()));

    /// <summary>Reads the first line of a file that has the password of a key. The file must be as private as the key.</summary>
    /// <returns>The password, or a one-line description of what is wrong with the file.</returns>
    /// <inheritdoc cref="Read(string)" path="/exception"/>
    public static (string? Password, string? Fault) ReadPassword(string path) => Read<string>(path, content =>
    {
        using var lines = Password.Open(new MemoryStream(content.ToArray()));
        return Password.ReadLine(lines) is { } password ? (password, null) : (null, "its first line is empty");
    });

    /// <summary>Reads the address of a key. An encrypted key that bloom has written names it, and needs no password for this.</summary>
    /// <returns>The address, or a one-line description of what is wrong with the file.</returns>
    /// <inheritdoc cref="Read(string, Func{string})" path="/param"/>
    /// <inheritdoc cref="Read(string)" path="/exception"/>
    public static (Hash256? Address, string? Fault) ReadAddress(string path, Func<string?> password)
    {
        var (names, fault) = ReadNames(path, password);
        return (names?.Address, fault);
    }

    /// <summary>Reads the address and the public key, as <see cref="ReadAddress"/> does.</summary>
    internal static (KeyNames? Names, string? Fault) ReadNames(string path, Func<string?> password)
    {
        KeyNames? named = null;
        var (key, fault) = Read<PrivateKey>(path, content => Parse(content, names => (named = names) is null ? password() : null));
        using (key) return key is not null ? (new(key.Address, key.PublicKey), null) : (named, named is null ? fault : null);
    }

    private static (T? Value, string? Fault) Read<T>(string path, Reading<T> read)
        where T : class
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 0);
        var content = new byte[MaxLength + 1];
        try
        {
            var length = file.ReadAtLeast(content, content.Length, throwOnEndOfStream: false);
            if (length > MaxLength) return (null, $"it is not a key file: it has more than {MaxLength} bytes");
            if (OperatingSystem.IsWindows() || IsPrivate(file.SafeFileHandle)) return read(content.AsSpan(0, length));
            if (typeof(T) == typeof(PrivateKey) && IsOtherFile(content.AsSpan(0, length))) return (null, Missing("seed"));
            return (null, FileOwner.GroupIfRoot(file.SafeFileHandle) > 0
                ? $"others may read or write it; leave it to root and its group with: chmod 640 {path}"
                : $"others may read or write it; make it yours alone with: chmod 600 {path}");
        }
        finally
        {
            CryptographicOperations.ZeroMemory(content);
        }
    }

    /// <summary>Returns whether a file has no seed, PEM or agent, so that changing its permissions would not help.</summary>
    private static bool IsOtherFile(ReadOnlySpan<byte> content)
    {
        var (key, fault) = Parse(content, _ => null);
        key?.Dispose();
        return fault == Missing("seed");
    }

    [UnsupportedOSPlatform("windows")]
    private static bool IsPrivate(SafeFileHandle file) => (File.GetUnixFileMode(file) & Others) switch
    {
        UnixFileMode.None => true,
        UnixFileMode.GroupRead => FileOwner.GroupIfRoot(file) is { } group && (group != 0 || !Environment.IsPrivilegedProcess),
        _ => false,
    };

    private static void Write(Stream file, PrivateKey key)
    {
        Span<byte> seed = stackalloc byte[PrivateKey.SeedLength];
        Span<byte> hex = stackalloc byte[2 * PrivateKey.SeedLength];
        key.CopySeedTo(seed);
        Convert.TryToHexStringLower(seed, hex, out _);
        file.Write("# BloomCoin key: anyone who has the seed can spend what the address owns\n"u8);
        file.Write(Encoding.ASCII.GetBytes($"{NameLines(key)}seed "));
        file.Write(hex);
        file.Write("\n"u8);
        CryptographicOperations.ZeroMemory(seed);
        CryptographicOperations.ZeroMemory(hex);
    }

    private static void Write(Stream file, PrivateKey key, string password)
    {
        Span<byte> seed = stackalloc byte[PrivateKey.SeedLength];
        key.CopySeedTo(seed);
        var pem = PemEncoding.WriteString(Pkcs8.EncryptedLabel, Pkcs8.Encrypt(seed, password));
        CryptographicOperations.ZeroMemory(seed);
        file.Write("# BloomCoin key: anyone who has its password can spend what the address owns\n"u8);
        file.Write(Encoding.ASCII.GetBytes($"{NameLines(key)}{pem}\n"));
    }

    /// <param name="password">Gets what an encrypted key's file names, if anything, and returns the password.</param>
    private static (PrivateKey? Key, string? Fault) Parse(ReadOnlySpan<byte> content, Func<KeyNames?, string?> password)
    {
        var encoding = content switch
        {
            [0xff, 0xfe, ..] => Encoding.Unicode,
            [0xfe, 0xff, ..] => Encoding.BigEndianUnicode,
            _ => Encoding.UTF8,
        };
        var text = new char[content.Length];
        try
        {
            var read = text.AsSpan(0, encoding.GetChars(content, text)).TrimStart(ByteOrderMark);
            var names = ParseNames(read);
            var (key, fault) = FindLines(read, "agent", out _) > 0 ? ParseAgent(read, names)
                : PemEncoding.TryFind(read, out var pem) ? ParsePem(read, pem, names, password)
                : ParseSeed(read, names);
            if (key is null || (names is null ? FindLines(read, "key", out _) == 0 : names.Address == key.PublicKey)) return (key, fault);
            using (key) return names is null ? (null, BadNames) : (key.For(names.Address), null);
        }
        finally
        {
            CryptographicOperations.ZeroMemory(MemoryMarshal.AsBytes(text.AsSpan()));
        }
    }

    /// <summary>Returns null unless there is one valid line "address", and one valid line "key" or none.</summary>
    private static KeyNames? ParseNames(ReadOnlySpan<char> content)
    {
        Span<byte> bytes = stackalloc byte[Hash256.Length];
        if (!TryReadLine(content, "address", bytes)) return null;
        var address = new Hash256(bytes);
        return FindLines(content, "key", out _) == 0 || TryReadLine(content, "key", bytes) ? new(address, new Hash256(bytes)) : null;
    }

    private static string WhyNoNames(ReadOnlySpan<char> content) => FindLines(content, "key", out _) > 0 ? BadNames : Missing("address");

    private static (PrivateKey? Key, string? Fault) ParseSeed(ReadOnlySpan<char> content, KeyNames? names)
    {
        Span<byte> seed = stackalloc byte[PrivateKey.SeedLength];
        if (!TryReadLine(content, "seed", seed)) return (null, Missing("seed"));
        if (names is null) return (null, WhyNoNames(content));

        var key = PrivateKey.FromSeed(seed);
        CryptographicOperations.ZeroMemory(seed);
        if (key.PublicKey == names.PublicKey) return (key, null);

        key.Dispose();
        return (null, "its seed does not belong to its address: one of them was changed, or they were swapped");
    }

    private static (PrivateKey? Key, string? Fault) ParseAgent(ReadOnlySpan<char> content, KeyNames? names)
    {
        if (FindLines(content, "seed", out _) > 0 || PemEncoding.TryFind(content, out _))
            return (null, "it has both a private key and a line \"agent\": a key file has only one of the two");
        if (names is null) return (null, WhyNoNames(content));
        return FindLines(content, "agent", out var path) == 1 && path.ToString() is var socket && SshAgent.IsSocketPath(socket)
            ? (new SshAgent(socket, SshAgent.InteractiveTimeout).OpenKey(names.PublicKey), null)
            : (null, $"it needs exactly one line \"agent\", whose socket is {SshAgent.PathRule}");
    }

    private static (PrivateKey? Key, string? Fault) ParsePem(
        ReadOnlySpan<char> content, PemFields pem, KeyNames? named, Func<KeyNames?, string?> password)
    {
        var bytes = new byte[pem.DecodedDataLength];
        Convert.TryFromBase64Chars(content[pem.Base64Data], bytes, out _);
        var label = content[pem.Label].ToString();
        var (key, fault) = label switch
        {
            Pkcs8.Label => Pkcs8.Read(bytes),
            Pkcs8.EncryptedLabel => password(named) is { } given
                ? Pkcs8.Read(bytes, given)
                : (null, "it is encrypted, and its password is missing"),
            _ => (null, $"it has a {label}, and needs a {Pkcs8.Label} as openssl pkey writes it"),
        };
        CryptographicOperations.ZeroMemory(bytes);

        if (key is null || named is null || key.PublicKey == named.PublicKey) return (key, fault);
        key.Dispose();
        return (null, "its key does not belong to its address: one of them was changed");
    }

    private static string Missing(string name) => $"it is not a key file: it has no line \"{name}\" with 64 hexadecimal digits";

    /// <summary>Reads a value from the content of a file.</summary>
    private delegate (T? Value, string? Fault) Reading<T>(ReadOnlySpan<byte> content)
        where T : class;

    /// <summary>
    /// Reads the hexadecimal digits of the line that starts with <paramref name="name"/>. Returns false unless there is exactly one valid
    /// line.
    /// </summary>
    private static bool TryReadLine(ReadOnlySpan<char> content, string name, Span<byte> value) =>
        FindLines(content, name, out var digits) == 1 && digits.Length == 2 * value.Length
        && Convert.FromHexString(digits, value, out _, out _) == System.Buffers.OperationStatus.Done;

    /// <summary>Returns the number of lines that start with <paramref name="name"/>, and the value in the last such line.</summary>
    private static int FindLines(ReadOnlySpan<char> content, string name, out ReadOnlySpan<char> value)
    {
        value = default;
        var found = 0;
        foreach (var whole in content.EnumerateLines())
        {
            var line = (whole.IndexOf('#') is >= 0 and var comment ? whole[..comment] : whole).Trim();
            if (!line.StartsWith(name) || line.Length == name.Length || !char.IsWhiteSpace(line[name.Length])) continue;
            value = line[name.Length..].TrimStart();
            found++;
        }

        return found;
    }
}

/// <summary>The address for which a key file signs, and its public key.</summary>
internal sealed record KeyNames(Hash256 Address, Hash256 PublicKey);
