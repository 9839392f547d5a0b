using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestFramework(typeof(BloomCoin.PortableFramework))]

namespace BloomCoin;

/// <summary>Skips tests on other systems than Linux.</summary>
/// <param name="reason">Completes "needs Linux for".</param>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class NeedsLinuxAttribute(string reason) : Attribute
{
    public string Reason => reason;
}

/// <summary>Applies <see cref="NeedsLinuxAttribute"/> while tests are discovered, so that their fixtures do not start either.</summary>
internal sealed class PortableFramework : XunitTestFramework
{
    protected override ITestFrameworkDiscoverer CreateDiscoverer(Assembly assembly)
    {
        var usual = (XunitTestFrameworkDiscoverer)base.CreateDiscoverer(assembly);
        return OperatingSystem.IsLinux() ? usual : new Discoverer(usual.TestAssembly);
    }

    private sealed class Discoverer(IXunitTestAssembly assembly) : XunitTestFrameworkDiscoverer(assembly)
    {
        protected override ValueTask<bool> FindTestsForMethod(
            IXunitTestMethod testMethod, ITestFrameworkDiscoveryOptions discoveryOptions,
            Func<ITestCase, ValueTask<bool>> discoveryCallback)
        {
            var type = testMethod.TestClass.Class;
            var need = testMethod.Method.GetCustomAttribute<NeedsLinuxAttribute>()
                ?? type.GetCustomAttribute<NeedsLinuxAttribute>() ?? type.Assembly.GetCustomAttribute<NeedsLinuxAttribute>();
            return need is null || testMethod.FactAttributes.Count == 0
                ? base.FindTestsForMethod(testMethod, discoveryOptions, discoveryCallback)
                : discoveryCallback(new XunitTestCase(
                    testMethod, $"{type.FullName}.{testMethod.MethodName}", testMethod.UniqueID, @explicit: false, testLabel: null,
                    disableParallelization: false, skipReason: $"needs Linux for {need.Reason}"));
        }
    }
}
