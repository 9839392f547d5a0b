using System.Diagnostics;
using System.Xml.Linq;
using BloomCoin.Mutation;
using Microsoft.CodeAnalysis.CSharp;

// Compiles all mutants at once, and notes in which tests each would change a value. Runs those tests with it, the quickest first.
(string Project, string[] Classes)[] suites =
[
    ("BloomCoin.Chain.Tests", [".Finality.Vote", ".Finality.Decision", ".SpendingRuleTests"]),
    ("BloomCoin.Ledger.Tests", [".Votes."]),
];
var work = Directory.CreateTempSubdirectory("bloom-mutants-").FullName;
try
{
    var mutants = new List<Mutant>();
    foreach (var suite in suites) Copy($"tests/{suite.Project}/bin/Release/net10.0", Path.Combine(work, suite.Project));
    foreach (var project in (string[])["BloomCoin.Chain", "BloomCoin.Ledger"]) await Compile(project, mutants);
    if (args.FirstOrDefault(name => !mutants.Any(mutant => Names(name, mutant))) is { } unknown)
        throw new InvalidOperationException($"{unknown} has no mutants in BloomCoin.Chain or BloomCoin.Ledger");
    mutants.RemoveAll(mutant => !args.Any(name => Names(name, mutant)));

    var (tests, survivors) = (await Trace(), 0);
    Console.WriteLine($"{mutants.Count} mutants, and {tests.Count} tests that take {tests.Sum(test => test.Time.TotalSeconds):0} s");
    foreach (var mutant in mutants)
    {
        var reaching = tests.FindAll(test => test.Differing.Contains(mutant.Id));
        if (await IsNoticed(mutant, reaching)) continue;
        survivors++;
        Console.WriteLine($"{mutant} (differs in {reaching.Count} tests)");
    }

    Console.WriteLine($"{survivors} of {mutants.Count} survived; {Environment.CpuUsage.TotalTime.TotalSeconds:0} s of processor time");
    return 0;
}
catch (InvalidOperationException failure)
{
    Console.Error.WriteLine($"mutate: {failure.Message}");
    return 1;
}
finally
{
    Directory.Delete(work, recursive: true);
}

static bool Names(string name, Mutant mutant) => name == mutant.File.Split('.')[0] || name == $"{mutant.File}:{mutant.Line}";

static void Copy(string from, string to)
{
    Directory.CreateDirectory(to);
    foreach (var file in Directory.GetFiles(from)) File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
    foreach (var folder in Directory.GetDirectories(from)) Copy(folder, Path.Combine(to, Path.GetFileName(folder)));
}

// Builds a library with mutated copies of its files, and puts it beside the copies of the tests.
async Task Compile(string project, List<Mutant> mutants)
{
    var files = Directory.GetFiles(Path.GetFullPath($"src/{project}"), "*.cs", SearchOption.AllDirectories)
        .Where(file => args.Any(name => name.Split('.', ':')[0] == Path.GetFileName(file).Split('.')[0])).Order().ToList();
    if (files.Count == 0) return;
    var items = new XElement("ItemGroup", new XElement("Reference", new XAttribute("Include", typeof(Mutants).Assembly.Location)));
    foreach (var file in files)
    {
        var (copy, mutator) = (Path.Combine(work, Path.GetFileName(file)), new Mutator(Path.GetFileNameWithoutExtension(file), mutants));
        File.WriteAllText(copy, mutator.Visit(CSharpSyntaxTree.ParseText(File.ReadAllText(file)).GetRoot())!.ToFullString());
        items.Add(new XElement("Compile", new XAttribute("Remove", file)), new XElement("Compile", new XAttribute("Include", copy)));
    }

    new XElement("Project", items).Save($"{work}/mutants.targets");
    using var build = Process.Start("dotnet",
    [
        "msbuild", $"src/{project}", "-target:PrepareForBuild,PrepareResources,Compile", "-verbosity:quiet", "-nodeReuse:false",
        "-p:Configuration=Release;BuildProjectReferences=false;ProduceReferenceAssembly=false;RunAnalyzers=false;WarningLevel=0",
        $"-p:IntermediateOutputPath={work}/{project}/;CustomAfterMicrosoftCommonTargets={work}/mutants.targets",
    ]);
    await build.WaitForExitAsync();
    if (build.ExitCode != 0) throw new InvalidOperationException($"the mutants of {project} do not compile");
    foreach (var suite in suites) File.Copy($"{work}/{project}/{project}.dll", $"{work}/{suite.Project}/{project}.dll", overwrite: true);
}

async Task<List<TracedTest>> Trace()
{
    var traced = new List<TracedTest>();
    foreach (var test in suites.SelectMany(suite => QuickTest.Load($"{work}/{suite.Project}/{suite.Project}.dll", suite.Classes)))
    {
        var before = Environment.CpuUsage.TotalTime;
        Mutants.Begin(null, long.MaxValue);
        if (await test.Run() is { } failure) throw new InvalidOperationException($"{test} fails without a mutant: {failure}");
        traced.Add(new(test, Mutants.Trace.Calls, Mutants.Trace.Differing) { Time = Environment.CpuUsage.TotalTime - before });
    }

    return traced;
}

static async Task<bool> IsNoticed(Mutant mutant, List<TracedTest> tests)
{
    foreach (var traced in tests.OrderBy(test => test.Time))
    {
        var before = Environment.CpuUsage.TotalTime;
        Mutants.Begin(mutant, mostCalls: (10 * traced.Calls) + 10_000);
        if (await traced.Test.Run() is not null) return true;
        traced.Time = Environment.CpuUsage.TotalTime - before;   // the first run has also compiled the code
    }

    return false;
}
