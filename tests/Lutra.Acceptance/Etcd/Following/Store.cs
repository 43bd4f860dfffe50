using System.Text;
using Google.Protobuf;
using Lutra.Acceptance.Processes;
using Lutra.Client;
using Lutra.Client.Grpc;
using Lutra.Tls;
using Pb = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd.Following;

/// <summary>The processes of one cluster, etcd's or Lutra's, and what a client sees of it.</summary>
internal abstract class Store : IAsyncDisposable
{
    public const string RootPassword = "secret";

    private readonly LutraProcess?[] processes;
    private readonly List<LutraClient> clients = [];

    protected Store(int members)
    {
        processes = new LutraProcess?[members];
        Addresses = [.. processes.Select(_ => $"127.0.0.1:{LoopbackPorts.Next()}")];
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("lutra-following-").FullName;

    public IReadOnlyList<string> Addresses { get; }

    public IReadOnlyList<Uri> Urls => [.. Addresses.Select(address => new Uri($"{(Tls is null ? "http" : "https")}://{address}"))];

    public string Endpoints => string.Join(',', Urls.Select(url => url.ToString().TrimEnd('/')));

    /// <summary>Whether clients log in as root from now on.</summary>
    public bool HasAuth { get; set; }

    /// <summary>A client of all members.</summary>
    public LutraClient Client => HasAuth ? Root : Anonymous;

    public string Output => string.Join('\n', processes.Select((process, at) => $"Member {at + 1}:\n{process?.Output}"));

    protected ClientTlsOptions? Tls { get; init; }

    private LutraClient Root => field ??= ClientOf("root", RootPassword);

    private LutraClient Anonymous => field ??= ClientOf(null, "");

    public LutraProcess Process(int member) => processes[member]!;

    public LutraClient ClientOf(string? user, string password, int? member = null, double timeoutSeconds = 120)
    {
        clients.Add(new LutraClient(new LutraClientOptions
        {
            Endpoints = member is { } one ? [Urls[one]] : Urls,
            Tls = Tls,
            Credentials = user is null ? null : new ClientCredentials(user, password),
            Timeout = TimeSpan.FromSeconds(timeoutSeconds),
        }));
        return clients[^1];
    }

    public void Start(int member)
    {
        processes[member]?.Dispose();
        processes[member] = LutraProcess.Run(CommandOf(member));
    }

    public void StartAll()
    {
        for (var member = 0; member < processes.Length; member++)
            Start(member);
    }

    public void KillAll() => Array.ForEach(processes, process => process?.Kill());

    /// <summary>Repeats an attempt until it returns true. A failure shows the output of the members.</summary>
    public async Task UntilAsync(Func<Task<bool>> holds)
    {
        Exception? last = null;
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        for (; !timeout.IsCancellationRequested; await Task.Delay(50))
        {
            try
            {
                if (await holds())
                    return;
            }
            catch (Exception failure) when (failure is LutraException or GrpcException or HttpRequestException)
            {
                last = failure;
            }
        }

        Assert.Fail($"The condition did not hold. {last?.Message}\n{Output}");
    }

    /// <summary>Waits until a linearizable read succeeds.</summary>
    public Task ReadyAsync() => UntilAsync(async () => await RevisionAsync() > 0);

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
        var token = HasAuth ? await Anonymous.Users.LoginAsync("root", RootPassword) : null;
        using var channel = new GrpcChannel(Urls[member], Tls, () => token);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        return await channel.CallAsync($"etcdserverpb.{method}", request, parser, timeout.Token);
    }

    /// <summary>The revision, the compacted revision and the hash of one member, and all keys and leases.</summary>
    public async Task<string> PortraitAsync(int member = 0, bool withHash = true)
    {
        var all = await Client.RangeAsync(new RangeOperation(KeyRange.All));
        var hash = await CallAsync("Maintenance/HashKV", new Pb.HashKVRequest(), Pb.HashKVResponse.Parser, member);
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

    public async ValueTask DisposeAsync()
    {
        Array.ForEach(processes, process => process?.Dispose());
        foreach (var client in clients)
            await client.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }

    protected abstract string[] CommandOf(int member);
}
