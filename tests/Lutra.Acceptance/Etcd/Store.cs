using System.Text;
using Google.Protobuf;
using Lutra.Client;
using Lutra.Client.Grpc;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd;

/// <summary>What a client of etcd's API sees of a cluster, etcd's or Lutra's.</summary>
internal abstract class Store(ClusterOptions options) : RealCluster(options with { Host = "127.0.0.1" })
{
    public const string RootPassword = "secret";

    /// <summary>Whether clients log in as root from now on.</summary>
    public bool HasAuth { get; set; }

    public override LutraClient Client => HasAuth ? field ??= ClientOf("root", RootPassword) : base.Client;

    public LutraClient ClientOf(string? user, string password, int? member = null, double timeoutSeconds = 120) => Connect(
        member is { } one ? [Url(one)] : Urls, TimeSpan.FromSeconds(timeoutSeconds), user is null ? null : new(user, password));

    /// <summary>Waits until a linearizable read succeeds at any member.</summary>
    public override Task ReadyAsync() => this.UntilAsync(async () => await RevisionAsync() > 0);

    public async Task<long> RevisionAsync() => (await Client.RangeAsync(new RangeOperation(KeyRange.All, CountOnly: true))).Revision.Value;

    /// <summary>Whether a put succeeds. Throws unless it does or is refused for good.</summary>
    public async Task<bool> AcceptsWritesAsync()
    {
        try
        {
            await Client.PutAsync("writable", "yes");
            return true;
        }
        catch (LutraException refused) when (refused.Error is LutraError.ReadOnly or LutraError.Corrupt)
        {
            return false;
        }
    }

    /// <summary>A call that the client library does not offer.</summary>
    public async Task<T> CallAsync<T>(string method, IMessage request, MessageParser<T> parser, int member = 0)
        where T : class, IMessage<T>
    {
        var token = HasAuth ? await base.Client.Users.LoginAsync("root", RootPassword) : null;
        using var channel = new GrpcChannel(Urls[member], Tls, () => token);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        return await channel.CallAsync($"etcdserverpb.{method}", request, parser, timeout.Token);
    }

    /// <summary>The revision, the compacted revision and the hash of one member, and all keys and leases.</summary>
    public async Task<string> PortraitAsync(int member = 0, bool withHash = true)
    {
        var all = await Client.RangeAsync(new RangeOperation(KeyRange.All));
        var hash = await CallAsync("Maintenance/HashKV", new V3.HashKVRequest(), V3.HashKVResponse.Parser, member);
        var text = new StringBuilder(
            $"revision {hash.Header.Revision}, compacted {hash.CompactRevision}, hash {(withHash ? hash.Hash : 0)}\n");
        foreach (var found in all.KeyValues)
        {
            text.AppendLine(
                $"{Encoding.UTF8.GetString(found.Key.Span)}: {found.Value.Length} bytes, created {found.CreateRevision}, "
                + $"changed {found.ModRevision}, version {found.Version}, lease {found.Lease}");
        }

        foreach (var lease in (await Client.LeasesAsync()).Order())
        {
            var status = await Client.LeaseAsync(lease, withKeys: true);
            text.AppendLine($"lease {lease} of {status.GrantedTtlSeconds} s with {status.Keys.Length} keys");
        }

        return text.ToString();
    }
}
