using Lutra.Server.Tests.Support;
using Lutra.Server.Tls;
using Lutra.Tls;

namespace Lutra.Server.Tests.Port;

/// <summary>Consensus on a port shared with clients, while the application blocks every thread of the pool.</summary>
[Collection(nameof(RunsAlone))]
public sealed class BlockedPoolTests : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-pool-").FullName;
    private readonly List<ServedNode> served = [];

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(served.Select(each => each.DisposeAsync().AsTask()));
        Directory.Delete(folder, recursive: true);
    }

    [Theory]
    [CheckTier]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Nodes_reconnect_elect_replicate_and_apply(bool usesTls)
    {
        var tls = usesTls ? CreateTls() : null;
        for (var number = 0; number < 3; number++)
            served.Add(new ServedNode(tls: tls));
        await Task.WhenAll(served.Select((each, at) => each.StartAsync(folder, $"{at + 1}", [.. served.Select(peer => peer.Address)], peerTls: tls?.Peers)));
        var nodes = served.ConvertAll(each => each.Node);
        await Task.WhenAll(nodes.Select(node => node.WaitUntilReadyAsync())).WaitAsync(Patience);

        WithBlockedPool(() =>
        {
            var (term, revision) = (nodes.Max(node => node.Standing!.Term), nodes[0].Revision.Value);
            nodes.ForEach(node => node.Host.HangUpPeers());
            Repeat(() => nodes[0].MoveLeaderAsync().AsTask(), until: () => nodes.TrueForAll(node => node.Standing!.Term > term));
            Repeat(
                () => nodes[0].PutAsync("name", Incompressible.Text(1_000_000)).AsTask(),
                until: () => nodes.TrueForAll(node => node.Revision.Value > revision));
        });
    }

    // The response needs the pool, so only the effect of a request can be seen.
    private static void Repeat(Func<Task> request, Func<bool> until) => Assert.Contains(Enumerable.Range(0, (int)Patience.TotalSeconds), attempt =>
    {
        _ = request();
        return SpinWait.SpinUntil(until, TimeSpan.FromSeconds(1));
    });

    private static void WithBlockedPool(Action action)
    {
        ThreadPool.GetMinThreads(out var workersMin, out _);
        ThreadPool.GetMaxThreads(out var workersMax, out var portsMax);
        var workers = Math.Max(workersMin, Environment.ProcessorCount);
        Assert.True(ThreadPool.SetMaxThreads(workers, portsMax));
        var (gate, hasRun) = (new Lock(), false);
        try
        {
            lock (gate)
            {
                for (var blocker = 0; blocker < workers + ThreadPool.ThreadCount; blocker++)
                    ThreadPool.QueueUserWorkItem(_ => gate.EnterScope().Dispose());
                ThreadPool.QueueUserWorkItem(_ => Volatile.Write(ref hasRun, true));
                action();
                Assert.False(Volatile.Read(ref hasRun), "The pool was not blocked.");
            }
        }
        finally
        {
            ThreadPool.SetMaxThreads(workersMax, portsMax);
        }
    }

    private ServerTlsOptions CreateTls()
    {
        using var authority = CertificateAuthority.Create("peers", DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        var (certificate, key) = authority.Issue("node", ["127.0.0.1"], isServer: true, isClient: true, DateTimeOffset.UtcNow, TimeSpan.FromHours(1));
        var files = new TlsFiles(Save("node.crt", certificate), Save("node.key", key), Save("ca.crt", authority.CertificatePem));
        return new ServerTlsOptions { Files = files, Peers = new PeerTlsOptions { Files = files } };
    }

    private string Save(string name, string pem)
    {
        var path = Path.Combine(folder, name);
        File.WriteAllText(path, pem);
        return path;
    }
}
