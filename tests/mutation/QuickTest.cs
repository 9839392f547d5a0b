using System.Collections;
using System.Reflection;
using System.Runtime.Loader;

namespace BloomCoin.Mutation;

/// <summary>A fact, or a row of InlineData, that runs in this process. A new process would take a hundred times as long.</summary>
internal sealed record QuickTest(Type Class, MethodInfo Method, object?[] Row)
{
    private static readonly TimeSpan Hang = TimeSpan.FromMinutes(1);

    /// <summary>Loads the tests of the classes whose full names contain one of some texts.</summary>
    public static IEnumerable<QuickTest> Load(string assembly, string[] names) =>
        from type in new Folder(new AssemblyDependencyResolver(assembly)).LoadFromAssemblyPath(assembly).GetExportedTypes()
        where names.Any(type.FullName!.Contains)
        from method in type.GetMethods(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
        from attribute in method.GetCustomAttributes()
        where attribute.GetType().Name is "FactAttribute" or "InlineDataAttribute"
        select new QuickTest(type, method, (object?[]?)attribute.GetType().GetProperty("Data")?.GetValue(attribute) ?? []);

    /// <summary>Returns why the test fails; null if it passes.</summary>
    public async Task<Exception?> Run()
    {
        try
        {
            await Task.Run(Invoke).WaitAsync(Hang);
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }

    public override string ToString() => $"{Class.Name}.{Method.Name}({string.Join(", ", Row)})";

    private async Task Invoke()
    {
        var instance = Activator.CreateInstance(Class);
        using var disposable = instance as IDisposable;
        await using var lifetime = instance as IAsyncDisposable;
        if (Class.GetMethod("InitializeAsync")?.Invoke(instance, []) is ValueTask start) await start;
        var arguments = Method.GetParameters().Select((parameter, i) => i >= Row.Length ? Type.Missing
            : parameter.IsDefined(typeof(ParamArrayAttribute)) ? new ArrayList(Row[i..]).ToArray(parameter.ParameterType.GetElementType()!)
            : parameter.ParameterType.IsPrimitive ? Convert.ChangeType(Row[i], parameter.ParameterType) : Row[i]);
        if (Method.Invoke(instance, [.. arguments]) is Task running) await running;
    }

    private sealed class Folder(AssemblyDependencyResolver files) : AssemblyLoadContext
    {
        protected override Assembly? Load(AssemblyName name) =>
            files.ResolveAssemblyToPath(name) is { } path ? LoadFromAssemblyPath(path) : null;

        protected override nint LoadUnmanagedDll(string name) =>
            files.ResolveUnmanagedDllToPath(name) is { } path ? LoadUnmanagedDllFromPath(path) : 0;
    }
}

/// <summary>A test, the number of its calls of the switch, and the mutants that would change a value in it.</summary>
internal sealed record TracedTest(QuickTest Test, long Calls, HashSet<int> Differing)
{
    public TimeSpan Time { get; set; }
}
