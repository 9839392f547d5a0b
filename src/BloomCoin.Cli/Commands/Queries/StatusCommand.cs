using System.CommandLine;
using BloomCoin.Cli.Commands.Network;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;
using BloomCoin.Cli.Watch;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Queries;

/// <summary>bloom status</summary>
public static class StatusCommand
{
    private const string Description = "Shows the state of the node: tip, sync, phases, miners, pending transactions, gateways and silos.";

    private const string Example = "bloom status --json";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var json = new JsonOption("Print JSON.");
        var command = new Verb("status", Description, Example) { json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(
            context,
            node,
            parsed,
            async api => context.Show(await api.Get("status", ApiJson.Default.StatusFacts, cancellation), ApiJson.Indented.StatusFacts, parsed.GetValue(json), StatusText.WriteTo),
            cancellation));
        return command;
    }
}

/// <summary>Formats the state of a node as text.</summary>
public static class StatusText
{
    public static void WriteTo(this StatusFacts facts, FactSheet sheet)
    {
        sheet.Add("network", facts.Network);
        sheet.Add("height", $"{facts.Height}");
        sheet.Add("hash", facts.Hash);
        sheet.Add("time", facts.Time);
        TipText.WriteFinal(facts.FinalBlock, sheet);
        if (facts.Health is { } health) sheet.Add("health", health.ToLine());
        foreach (var silo in facts.LostSilos ?? []) sheet.Add("lost", $"{silo} has left the cluster, and no silo has replaced it");
        if (facts.CheckedHeight is { } done) sheet.Add("restored", $"checked up to height {done}; the rest is only as true as the backup");
        foreach (var id in facts.Proposals ?? []) sheet.Add("proposal", $"{id} waits for this sealer: see bloom network proposals");
        if (facts.ClaimsDue == true)
            sheet.Add("amendment", "is due: no wallet pays until the network remembers ids. Run bloom network propose --signers");
        if (facts.FileOutdated == true) sheet.Add("file", $"lacks a change of the sealers: {ProposalSession.ReplaceFile}");
        if (facts.Pace is { } pace) sheet.Add("pace", pace.NextBlockBy is { } latest ? $"{pace.State}: the next block is due with the next payment, or at {latest}" : pace.State);
        sheet.Add("sync", Describe(facts.Sync));
        sheet.Add("working_height", $"{facts.WorkingHeight}");
        sheet.Add("coherence", facts.Coherence is { } r ? (FormattableString)$"{r:0.0000} from {facts.Contributors} contributors" : $"-");
        sheet.Add("waiting", $"{facts.Waiting}");
        foreach (var miner in facts.Miners) sheet.Add("miner", $"{miner.Name} round {miner.Round} coherence {miner.Coherence:0.0000}, {miner.Blocks} blocks");
        if (facts.Miners is [{ WaitsFor: { } awaited } first, ..]) sheet.Add("next_block", $"{first.Height} waits for {awaited}");
        sheet.Add(TableOf(facts.Gateways));
        sheet.Add(TableOf(facts.Silos));
    }

    private static string Describe(SyncFacts sync) =>
        sync.StoreFault is { } fault ? $"the store cannot write blocks: {fault}"
        : sync.Running ? Invariant($"{sync.Height} of {sync.HeaderHeight}, {sync.Peers} peers")
        : Invariant($"idle, {sync.Peers} peers");

    private static FactTable TableOf(IReadOnlyList<GatewayFacts> gateways)
    {
        var table = new FactTable("gateway", "inbound", "outbound", "messages in/out", "bytes in/out");
        foreach (var gateway in gateways)
        {
            table.Add(
                gateway.Name, Invariant($"{gateway.Inbound}"), Invariant($"{gateway.Outbound}"), Invariant($"{gateway.MessagesReceived}/{gateway.MessagesSent}"),
                $"{ByteCount.Format(gateway.BytesReceived)}/{ByteCount.Format(gateway.BytesSent)}");
        }

        return table;
    }

    internal static FactTable TableOf(IReadOnlyList<SiloFacts> silos)
    {
        var table = new FactTable("silo", "address", "grains", "processor", "memory", "started");
        foreach (var silo in silos)
        {
            table.Add(
                silo.Name, silo.Address, silo.Activations is { } grains ? Invariant($"{grains}") : null, silo.Processor is { } part ? Invariant($"{100 * part:0.0} %") : null,
                silo.Memory is { } bytes ? ByteCount.Format(bytes) : null, silo.Started);
        }

        return table;
    }
}
