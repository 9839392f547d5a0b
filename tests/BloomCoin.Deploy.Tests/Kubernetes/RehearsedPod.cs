using System.Net;
using BloomCoin.Deploy.Tests.Image;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;
using k8s.Models;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>The containers of a pod as processes on their own network host, with the pod's environment, files, probes and grace period.</summary>
internal sealed class RehearsedPod : IAsyncDisposable
{
    /// <summary>The time after which Azure's load balancer has noticed that a pod ends: it asks every 5 s, and removes a node after two failures.</summary>
    private static readonly TimeSpan Unnoticed = TimeSpan.FromSeconds(10);

    private readonly Workload _workload;
    private readonly LabHost _host;
    private readonly PodEnvironment _environment;
    private readonly DirectoryInfo _app = Directory.CreateTempSubdirectory("bloom-pod-");
    private readonly DirectoryInfo _data = Confined.CreateDataFolder();

    /// <summary>Where the files of volumes are that the pod mounts outside the image's folder, by their path in the pod.</summary>
    private readonly Dictionary<string, string> _mounted = new(StringComparer.Ordinal);
    private ChildProcess? _silo;
    private bool _isReady;
    private long? _ending;

    public RehearsedPod(Manifests manifests, Workload workload, string name, LabHost host, IReadOnlyDictionary<string, string> vault) =>
        (_workload, _host, Name, _environment) = (workload, host, name, new PodEnvironment(manifests, name, host.Address, vault));

    public string Name { get; }

    public IPAddress Address => IPAddress.Parse(_host.Address);

    /// <summary>True while a load balancer sends connections to this pod.</summary>
    public bool IsBalanced => _isReady && (_ending is not { } ending || TimeProvider.System.GetElapsedTime(ending) < Unnoticed);

    /// <summary>Runs the init containers one after the other, starts the silo, and waits until its probes succeed.</summary>
    /// <param name="published">The image's /app.</param>
    public async Task Start(string published)
    {
        await Mount(published);
        foreach (var container in _workload.Pod.InitContainers ?? [])
        {
            await using var process = Run(container);
            Assert.True(await process.Exit() == 0, process.Everything);
        }

        _silo = Run(_workload.Silo);
        foreach (var probe in new[] { _workload.Silo.StartupProbe, _workload.Silo.LivenessProbe, _workload.Silo.ReadinessProbe })
        {
            var address = $"{_host.Address}:{_workload.Silo.Port(probe.HttpGet.Port)!.ContainerPort}";
            await Eventually.True($"{Name} answers {probe.HttpGet.Path}", async () =>
                _silo.HasExited ? throw new InvalidOperationException(_silo.Everything) : await Confined.Probe(address, probe.HttpGet.Path));
        }

        _isReady = true;
    }

    /// <summary>Ends the pod as Kubernetes does: waits for the preStop hook, sends SIGTERM, and requires a clean exit.</summary>
    public async Task End()
    {
        _ending = TimeProvider.System.GetTimestamp();
        await Task.Delay(TimeSpan.FromSeconds(_workload.PreStopSeconds), TimeProvider.System);
        await _silo!.Terminate();
        Assert.Equal(0, await _silo.Exit());
    }

    /// <summary>Runs a program of the image in the silo's environment, as kubectl exec does.</summary>
    public async Task<(int Code, string Lines)> Exec(string program, params IEnumerable<string> arguments)
    {
        await using var process = Start(program, _workload.Silo, arguments);
        return await process.ExitAndLines();
    }

    public async ValueTask DisposeAsync()
    {
        if (_silo is not null) await _silo.DisposeAsync();
        _app.Delete(recursive: true);
        _data.Delete(recursive: true);
    }

    /// <summary>Links the image's files into the pod's own folder, and replaces those that the pod mounts from a ConfigMap.</summary>
    private async Task Mount(string published)
    {
        await using var copy = ChildProcess.StartCommand("cp", ["cp", "--archive", "--link", published + "/.", _app.FullName]);
        Assert.True(await copy.Exit() == 0, copy.Everything);
        Directory.Delete(Path.Combine(_app.FullName, "appsettings"), recursive: true);
        foreach (var (path, content) in _environment.Files(_workload, _workload.Silo)) await Write(path, content);
        foreach (var (path, content) in _environment.SecretFiles(_workload, _workload.Silo))
        {
            // The kubelet gives the files of a Secret to root and to fsGroup, whatever defaultMode says.
            var file = await Write(path, content);
            using var chown = System.Diagnostics.Process.Start("chown", [$"0:{_workload.Pod.SecurityContext.FsGroup}", file]);
            await chown.WaitForExitAsync();
            if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.GroupRead);
        }

        Confined.MakeReadable(_app);
    }

    /// <summary>Writes a mounted file. Files outside /app are in a subfolder, and variables that name them are changed.</summary>
    private async Task<string> Write(string path, string content)
    {
        const string App = "/app/";
        var isInApp = path.StartsWith(App, StringComparison.Ordinal);
        var file = isInApp ? Path.Combine(_app.FullName, path[App.Length..]) : Path.Combine(_app.FullName, "mounted", path[1..]);
        if (!isInApp) _mounted[path] = file;
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        await File.WriteAllTextAsync(file, content);
        return file;
    }

    private ChildProcess Run(V1Container container) => Start(Dockerfile.EntryPoint, container, container.Args ?? []);

    /// <summary>Starts a program with the image's variables, which the manifest's override. A temporary folder replaces the /data volume.</summary>
    private ChildProcess Start(string program, V1Container container, IEnumerable<string> arguments)
    {
        var variables = new Dictionary<string, string>(Dockerfile.Variables, StringComparer.Ordinal) { ["Bloom__DataDirectory"] = _data.FullName };
        foreach (var (name, value) in _environment.Variables(container)) variables[name] = _mounted.GetValueOrDefault(value, value);
        return Confined.Start(_app.FullName, program, variables, arguments, _host.Under);
    }
}
