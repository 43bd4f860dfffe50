using System.Collections.Immutable;
using System.Reflection;
using Lutra.Cli.Commands.Transfer.FromEtcd;
using Lutra.Client;

namespace Lutra.Cli.Tests;

public sealed class LeaseCopierTests : IAsyncLifetime
{
    private const long Lease = 7;

    private ServedNode served = null!;

    public async ValueTask InitializeAsync()
    {
        served = await ServedNode.StartAsync();
        await served.Node.GrantLeaseAsync(600, Lease);
    }

    public ValueTask DisposeAsync() => served.DisposeAsync();

    [Fact]
    public async Task A_lease_that_expires_during_the_copy_is_granted_again()
    {
        var target = DispatchProxy.Create<ILutraClient, Target>();
        await using var source = new LutraClient(
            new LutraClientOptions { Endpoints = [new Uri($"http://{served.Address}")], Timeout = TimeSpan.FromMinutes(1) });
        await using var copies = new LeaseCopier(source, target, TimeProvider.System);
        Assert.True(await copies.CopyAsync(Lease, TestContext.Current.CancellationToken));
        Assert.True(await copies.CopyAsync(Lease, TestContext.Current.CancellationToken));
        Assert.Equal(1, copies.Count);
        Assert.Equal(["grant 7 for 600", "keep 7", "grant 7 for 600"], ((Target)(object)target).Asked);
        Assert.False(await copies.CopyAsync(8, TestContext.Current.CancellationToken));
    }

    /// <summary>The lease exists when it is granted, and is gone when it is renewed.</summary>
    public class Target : DispatchProxy
    {
        public ImmutableArray<string> Asked { get; private set; } = [];

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            switch (targetMethod!.Name)
            {
                case nameof(ILutraClient.GrantLeaseAsync):
                    Asked = Asked.Add($"grant {args![1]} for {args[0]}");
                    return Asked.Length == 1
                        ? throw new LutraException(LutraError.LeaseExists, "It is there.")
                        : new ValueTask<GrantLeaseResult>(new GrantLeaseResult(new Revision(1), (long)args[1]!, (long)args[0]!));
                case nameof(ILutraClient.KeepAliveAsync):
                    Asked = Asked.Add($"keep {args![0]}");
                    throw new LutraException(LutraError.LeaseNotFound, "It has ended.");
                default:
                    throw new InvalidOperationException(targetMethod.Name);
            }
        }
    }
}
