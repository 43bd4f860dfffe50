using System.Net.NetworkInformation;
using System.Runtime.CompilerServices;
using Xunit.Sdk;
using Xunit.v3;

namespace Lutra.Acceptance.Processes;

/// <summary>
/// A test that exists only in a network namespace with nothing but loopback, where <see cref="LoopbackOnlyTests"/> runs it. With a wrong
/// configuration, AWS's library sends requests to Amazon and to the instance metadata service.
/// </summary>
[XunitTestCaseDiscoverer(typeof(Discoverer))]
[AttributeUsage(AttributeTargets.Method)]
internal sealed class LoopbackOnlyFactAttribute(
    [CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
    : FactAttribute(sourceFilePath, sourceLineNumber)
{
    public static bool IsIsolated { get; } = NetworkInterface.GetAllNetworkInterfaces()
        .All(each => each.NetworkInterfaceType == NetworkInterfaceType.Loopback || each.GetIPProperties().UnicastAddresses.Count == 0);

    private sealed class Discoverer : FactDiscoverer
    {
        public override ValueTask<IReadOnlyCollection<IXunitTestCase>> Discover(
            ITestFrameworkDiscoveryOptions discoveryOptions, IXunitTestMethod testMethod, IFactAttribute factAttribute) =>
            IsIsolated ? base.Discover(discoveryOptions, testMethod, factAttribute) : new([]);
    }
}
