using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using BloomCoin.Simulation.Attacks;
using BloomCoin.Simulation.Cooperation;
using BloomCoin.Simulation.Finality;
using BloomCoin.Simulation.Finality.Procedures;
using BloomCoin.Simulation.Finality.Sizes;
using BloomCoin.Simulation.Finality.Slowness;
using BloomCoin.Simulation.Propagation;
using BloomCoin.Simulation.Sealing;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace BloomCoin.Simulation;

/// <summary>The command-line program behind <c>./dev simulate</c>.</summary>
/// <param name="console">Receives the tables.</param>
/// <param name="error">Receives one line for a failure.</param>
/// <param name="terminal">Shows the progress; null to show none.</param>
public sealed class SimulateApp(IAnsiConsole console, TextWriter error, TextWriter? terminal = null)
{
    /// <summary>The same exit codes as those of <c>bloom</c>.</summary>
    private const int Done = 0, Failed = 1, Unusable = 2, Stopped = 130;

    private const string Description = "Simulates networks and miners with the node's own code. Without a command, it runs all of them.";

    private static readonly IScenario[] Scenarios =
    [
        new GossipScenario(), new CooperationScenario(), new SealingScenario(), new FinalityScenario(),
        new ProceduresScenario(), new SlownessScenario(), new SealersScenario(), new PropagationScenario(), new AttackScenario(),
    ];

    public async Task<int> Run(IReadOnlyList<string> arguments, CancellationToken cancellation = default)
    {
        var seed = NewNumber("--seed", "The same seed gives the same numbers, on every machine.", 1, 0, int.MaxValue);
        var root = new RootCommand(Description) { seed };
        root.SetAction((parsed, stop) => Task.Run(() =>
            Scenarios.Select(scenario =>
                    Simulate(scenario, scenario.DefaultRuns, parsed.GetValue(seed), csv: null, chart: null, choice: default, stop))
                .FirstOrDefault(code => code != Done)));
        foreach (var scenario in Scenarios) root.Add(NewCommand(scenario, seed));

        var parsed = root.Parse(arguments);
        if (parsed.Errors.Count > 0)
        {
            await error.WriteLineAsync($"simulate: {parsed.Errors[0].Message} (see simulate --help)");
            return Unusable;
        }

        var output = console.Profile.Out.Writer;
        var invocation = new InvocationConfiguration { Output = output, Error = error, EnableDefaultExceptionHandler = false };
        return await parsed.InvokeAsync(invocation, cancellation);
    }

    private Command NewCommand(IScenario scenario, Option<int> seed)
    {
        var runs = NewNumber("--runs", "Runs of each setting.", scenario.DefaultRuns, 1, 10_000);
        var csv = new Option<string?>("--csv") { Description = "Also writes the single results to this file.", HelpName = "FILE" };
        var chart = new Option<string?>("--chart") { Description = "Also draws the results into this SVG image.", HelpName = "FILE" };
        var command = new Command(scenario.Name, scenario.Description) { runs, seed, csv };
        var schedule = scenario switch { ProceduresScenario => NewProcedure(), SealersScenario => NewSize(), _ => NewSchedule() };
        var length = NewNumber("--length", "Runs all sequences of up to so many steps.", ProceduresScenario.DefaultLength, 0, 4);
        if (scenario.HasChart) command.Add(chart);
        if (scenario is FinalityScenario or ProceduresScenario or SealersScenario) command.Add(schedule);
        if (scenario is ProceduresScenario) command.Add(length);
        command.SetAction((parsed, stop) => Task.Run(() =>   // Ctrl+C is handled only while the action runs in the background
            Simulate(
                scenario, parsed.GetValue(runs), parsed.GetValue(seed), parsed.GetValue(csv),
                scenario.HasChart ? parsed.GetValue(chart) : null, (parsed.GetValue(schedule), parsed.GetValue(length)), stop)));
        return command;
    }

    private int Simulate(
        IScenario scenario, int runs, int seed, string? csv, string? chart, (string? Schedule, int? Length) choice,
        CancellationToken cancellation)
    {
        try
        {
            // Open the files before the runs, so that an unusable path fails at once.
            using var values = csv is null ? null : new StreamWriter(csv);
            using var image = chart is null ? null : new StreamWriter(chart);
            IReadOnlyList<IRenderable> results;
            using (var progress = new ProgressLine(scenario.Name, terminal, TimeProvider.System))
            {
                progress.Report(0);
                var input = new ScenarioInput(runs, seed, values, progress, image) { Schedule = choice.Schedule, Length = choice.Length };
                results = scenario.Run(input, cancellation);
            }

            foreach (var result in results) console.Write(result);
            return scenario.HasFailed ? Failed : Done;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            error.WriteLine($"simulate: cannot write a file: {e.Message}");
            return Unusable;
        }
        catch (OperationCanceledException)
        {
            error.WriteLine("simulate: stopped");
            return Stopped;
        }
    }

    private static Option<string?> NewSchedule()
    {
        var faults = string.Join(", ", FinalitySetting.Whole.Select(setting => setting.Name));
        var option = new Option<string?>("--schedule")
        {
            Description = $"Runs only the schedules with these faults: {faults}. With a seed, runs one and tells its story.",
            HelpName = "FAULTS[:SEED]",
        };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var name }] && FinalityScenario.Parse(name) is null)
                result.AddError($"{name} is no schedule such as clocks or clocks:17; the faults are {faults}");
        });
        return option;
    }

    private static Option<string?> NewProcedure()
    {
        var steps = string.Join(", ", Enum.GetNames<Step>());
        var option = new Option<string?>("--schedule")
        {
            Description = $"Runs one sequence, such as 3-private:Switch,HandOver, and tells its story. The steps are {steps}.",
            HelpName = "NETWORK:STEPS[:SEED]",
        };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var name }] && Procedure.Parse(name) is null)
                result.AddError($"{name} is no sequence such as 1-open:Switch or 3-private:Switch,HandOver; the steps are {steps}");
        });
        return option;
    }

    private static Option<string?> NewSize()
    {
        var words = string.Join(", ", SizeSetting.Words.Keys);
        var option = new Option<string?>("--schedule")
        {
            Description = $"Runs only these networks of 4 to 100 sealers, such as 100-killed,16-far. The words are {words}.",
            HelpName = "SEALERS[-WORD...],...",
        };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var names }] && names.Split(',').Any(name => SizeSetting.Parse(name) is null))
                result.AddError($"{names} is no list of networks of 4 to 100 sealers, such as 100-killed,16-far; the words are {words}");
        });
        return option;
    }

    private static Option<int> NewNumber(string name, string description, int normally, int least, int most) => new(name)
    {
        Description = string.Create(CultureInfo.InvariantCulture, $"{description} {least} to {most}."),
        DefaultValueFactory = _ => normally,
        CustomParser = result => Parse(result, least, most),
    };

    private static int Parse(ArgumentResult result, int least, int most)
    {
        var text = result.Tokens[0].Value;
        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number < least || number > most)
            result.AddError(FormattableString.Invariant($"{text} is no whole number from {least} to {most}"));
        return Math.Clamp(number, least, most);
    }
}

/// <summary>Shows on a terminal how far a scenario has come, in one line that is rewritten at most once a second.</summary>
/// <param name="scenario">The name of the scenario.</param>
/// <param name="terminal">The terminal; null to show nothing.</param>
/// <param name="time">The clock.</param>
internal sealed class ProgressLine(string scenario, TextWriter? terminal, TimeProvider time) : IProgress<double>, IDisposable
{
    private const string EraseLine = "\r\e[K";

    private readonly Lock _lock = new();
    private readonly long _begun = time.GetTimestamp();
    private long? _shown;

    public void Report(double value)
    {
        lock (_lock)
        {
            if (terminal is null || (_shown is { } shown && time.GetElapsedTime(shown) < TimeSpan.FromSeconds(1))) return;
            _shown = time.GetTimestamp();
            terminal.Write(FormattableString.Invariant($"{EraseLine}{scenario}: {value:P0} after {time.GetElapsedTime(_begun).TotalSeconds:0} s"));
        }
    }

    public void Dispose()
    {
        if (_shown is not null) terminal?.Write(EraseLine);
    }
}
