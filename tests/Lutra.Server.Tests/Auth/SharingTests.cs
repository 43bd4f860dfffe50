using System.Net;
using System.Text;
using Lutra.Client;
using Lutra.Keyspace.Model;
using Lutra.Node.Api.Handlers;
using Lutra.Server.Tests.Etcd;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Auth;

/// <summary>What one user can take from the others, and what the node then reports.</summary>
public sealed class SharingTests(AuthNode auth) : IClassFixture<AuthNode>
{
    [Theory]
    [InlineData(LutraTransport.Grpc)]
    [InlineData(LutraTransport.Rest)]
    public async Task The_client_reports_a_full_prefix(LutraTransport transport)
    {
        var prefix = await FillPrefixAsync();
        await using var client = new LutraClient(new LutraClientOptions
        {
            Endpoints = [new Uri($"http://{auth.Served.Address}")],
            Transport = transport,
            Timeout = TimeSpan.FromMinutes(1),
            Credentials = new ClientCredentials("both", AuthNode.Password),
        });
        var refused = await Assert.ThrowsAsync<LutraException>(() => client.PutAsync(prefix + "more", "1").AsTask());
        Assert.Equal(LutraError.QuotaExceeded, refused.Error);
        Assert.Contains(prefix, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_full_prefix_is_named_by_etcds_error_the_metrics_and_the_doctor_of_those_who_may_read_it()
    {
        var prefix = await FillPrefixAsync();
        var put = new V3.PutRequest { Key = EtcdNode.Bytes(prefix + "more") };
        var (status, message) = await auth.EndAsync(await auth.LoginAsync("both"), "/etcdserverpb.KV/Put", put);
        Assert.Equal(8, status);
        Assert.Contains(prefix, message, StringComparison.Ordinal);

        var findings = await Poll.ValueAsync(
            () => GetAsync("reader", "/doctor"), text => text.Contains($"The prefix {prefix} uses", StringComparison.Ordinal));
        Assert.DoesNotContain("quota_history", findings, StringComparison.Ordinal);
        Assert.DoesNotContain(prefix, await GetAsync("nothing", "/doctor"), StringComparison.Ordinal);
        Assert.Contains(
            $"lutra_prefix_quota_bytes{{prefix=\"{prefix}\"}} 1000", await GetAsync("root", "/metrics"), StringComparison.Ordinal);
        await Poll.UntilAsync(async () => (await GetAsync("root", "/metrics"))
            .Contains("lutra_findings{code=\"prefix_quota\",level=\"problem\"}", StringComparison.Ordinal));
        Assert.Empty((await auth.Node.StatusAsync()).Alarms);
    }

    [Fact]
    public async Task The_doctor_names_a_user_with_an_old_password()
    {
        Assert.DoesNotContain("failed_logins", await GetAsync("root", "/doctor"), StringComparison.Ordinal);
        for (var at = 0; at < 30; at++)
            await Assert.ThrowsAsync<LutraException>(() => auth.Node.Users.LoginAsync("writer", "old").AsTask());
        Assert.Contains("30 of them for user writer", await GetAsync("root", "/doctor"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_file_contains_a_session()
    {
        await UntilCurrentLevelAsync();
        var token = await auth.LoginAsync("root");
        await auth.Node.PutAsync("m/marker", "1");
        var files = Directory.GetFiles(auth.Node.Options.Directory, "*.log", SearchOption.AllDirectories).Select(Read).ToList();
        Assert.Contains(files, text => text.Contains("m/marker", StringComparison.Ordinal));
        Assert.DoesNotContain(files, text => text.Contains(token.Split('.')[0], StringComparison.Ordinal));
        Assert.Equal(("root", null), (auth.Node.UserOfToken(token), auth.Node.UserOfToken(TokenText.Hashed(token))));

        static string Read(string path)
        {
            using var reader = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite), Encoding.Latin1);
            return reader.ReadToEnd();
        }
    }

    [Fact]
    public async Task Users_who_leak_watches_leave_some_for_others()
    {
        var folder = Directory.CreateTempSubdirectory("lutra-sharing-");
        await using (var node = await LutraNode.StartAsync(
            new LutraNodeOptions { Directory = folder.FullName, SegmentSizeBytes = 4 << 20, BcryptCost = 4, WatchesMax = 200 }))
        {
            await node.WaitUntilReadyAsync();
            await AuthNode.AddAccountsAsync(node);
            var (first, second, third) = (Leak("reader"), Leak("both"), Leak("root"));
            Assert.Equal((200, 10, 5), (first.Count, second.Count, third.Count));
            second.ForEach(watch => watch.Dispose());
            Assert.Equal((0, 8), (Leak("reader").Count, Leak("both").Count));

            List<WatchReader> Leak(string user)
            {
                List<WatchReader> open = [];
                var caller = node.As(Caller.User(user, node.Auth.Revision));
                var refused = Assert.Throws<LutraException>(() =>
                {
                    while (open.Count < 1000)
                        open.Add(caller.OpenWatchReader(new WatchOperation(KeyRange.Prefix("m/"u8.ToArray())), () => { }));
                });
                Assert.Equal(LutraError.Overloaded, refused.Error);
                return open;
            }
        }

        folder.Delete(recursive: true);
    }

    private Task UntilCurrentLevelAsync() => Poll.UntilAsync(() => auth.Node.Host.Keyspace.FeatureLevel == KeyspaceLimits.FeatureLevel);

    private async Task<string> FillPrefixAsync()
    {
        await UntilCurrentLevelAsync();
        var prefix = auth.Name() + "/";
        await auth.Node.PutAsync(prefix + "large", Incompressible.Text(3000));
        using var http = await ConnectAsync("root");
        using var body = new StringContent($$"""{"quotas":[{"prefix":"{{prefix}}","bytes":1000}]}""", Encoding.UTF8, "application/json");
        Assert.Equal(HttpStatusCode.OK, (await http.PutAsync("/auth/accounts", body)).StatusCode);
        return prefix;
    }

    private async Task<string> GetAsync(string user, string path)
    {
        using var http = await ConnectAsync(user);
        return await http.GetStringAsync(path);
    }

    private async Task<HttpClient> ConnectAsync(string user) => new()
    {
        BaseAddress = new Uri($"http://{auth.Served.Address}"),
        DefaultRequestHeaders = { Authorization = new("Bearer", await auth.LoginAsync(user)) },
    };
}
