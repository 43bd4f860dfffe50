using System.Text;
using FsCheck;
using FsCheck.Fluent;
using Lutra.Client;
using Lutra.Client.Rest;
using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.Rest;

/// <summary>The client and the API understand each other: requests and responses arrive as they were sent.</summary>
public sealed class ClientTests
{
    [Fact]
    public async Task Every_call_of_the_interface_works_over_the_wire()
    {
        await using var server = await RunningServer.StartAsync();
        await using var client = Client(server);
        Assert.Equal(new PutResult(new Revision(2), null), await client.PutAsync("name", "otter"));
        var previous = (await client.PutAsync(new PutOperation("name"u8.ToArray(), new byte[] { 0, 255 }, ReturnPrevious: true))).Previous!;
        Assert.Equal("otter", Encoding.UTF8.GetString(previous.Value.Span));

        var found = (await client.GetAsync("name"))!;
        Assert.Equal([0, 255], found.Value.ToArray());
        Assert.Equal((new Revision(2), new Revision(3), 2L), (found.CreateRevision, found.ModRevision, found.Version));
        Assert.Null(await client.GetAsync("nobody"));
        Assert.Equal(
            "otter", Encoding.UTF8.GetString((await client.RangeAsync(
                new RangeOperation(KeyRange.Single("name"u8.ToArray()), Revision: new Revision(2)))).KeyValues[0].Value.Span));

        var result = await client.TransactAsync(new TransactionOperation(
            [new Compare(KeyRange.Single("name"u8.ToArray()), CompareTarget.ModRevision, CompareResult.Equal, 3)],
            [new PutOperation("a"u8.ToArray(), "b"u8.ToArray()), new RangeOperation(KeyRange.All, CountOnly: true)],
            []));
        Assert.True(result.Succeeded);
        Assert.Equal(2, ((RangeResult)result.Results[1]).Count);

        Assert.True(await client.DeleteAsync("a"));
        Assert.False(await client.DeleteAsync("a"));
        var deleted = await client.DeleteAsync(new DeleteOperation(KeyRange.Prefix("na"u8.ToArray()), ReturnPrevious: true));
        Assert.Equal((1, 1), (deleted.Deleted, deleted.Previous.Length));
        Assert.Equal(new Revision(6), (await client.CompactAsync(new Revision(3))).Revision);

        Alarm[] alarms = [new(5, AlarmKind.NoSpace), new(ulong.MaxValue, AlarmKind.Corrupt)];
        foreach (var alarm in alarms)
            await server.Store.ChangeAlarmAsync(alarm, raises: true);
        var (status, own) = (await client.StatusAsync(), await server.Store.StatusAsync());
        Assert.Equal(
            (own.Label, own.Cluster, own.ClusterName, own.Role, own.Term, own.LeaderLabel, own.Revision, own.CompactRevision, own.Health),
            (status.Label, status.Cluster, status.ClusterName, status.Role, status.Term, status.LeaderLabel, status.Revision,
                status.CompactRevision, status.Health));
        Assert.Equal(alarms, status.Alarms);
        var members = await client.MembersAsync();
        Assert.Equal((await server.Store.MembersAsync()).Members.ToArray(), members.Members.ToArray());
    }

    [Fact]
    public async Task Refusals_are_transferred_unchanged()
    {
        await using var server = await FailingServer.StartAsync();

        // One server without the client's retries.
        await using var transport = new RestTransport();
        var client = transport.Open(server.Endpoint);
        foreach (var error in Enum.GetValues<LutraError>())
        {
            server.Failure = new LutraException(error, "Because of the otters.") { Leader = new LeaderHint("7", "10.0.0.7:2379") };
            var refused = await Assert.ThrowsAsync<LutraException>(() => client.PutAsync("a", "b").AsTask());
            Assert.Equal((error, "Because of the otters.", new LeaderHint("7", "10.0.0.7:2379")), (refused.Error, refused.Message, refused.Leader));
        }
    }

    [Fact]
    public async Task The_largest_key_and_value_round_trip()
    {
        await using var server = await RunningServer.StartAsync();
        await using var client = Client(server);
        var key = Enumerable.Repeat((byte)0xfe, LutraLimits.KeySizeBytesMax).ToArray();
        var value = Enumerable.Repeat((byte)0xfd, LutraLimits.RequestSizeBytesMax).ToArray();
        await client.PutAsync(new PutOperation(key, value));
        var found = (await client.GetAsync(key))!;
        Assert.Equal(key, found.Key.ToArray());
        Assert.Equal(value, found.Value.ToArray());
        var all = await client.RangeAsync(new RangeOperation(KeyRange.Prefix(key)));
        Assert.Equal(1, all.Count);
        Assert.Equal(LutraError.TooLarge, (await Assert.ThrowsAsync<LutraException>(
            () => client.PutAsync(new PutOperation((byte[])[.. key, 0], value)).AsTask())).Error);
    }

    [Fact]
    public async Task A_client_fails_over_to_the_remaining_servers()
    {
        await using var first = await RunningServer.StartAsync();
        await using var second = await RunningServer.StartAsync();
        await using var client = new LutraClient(new LutraClientOptions { Endpoints = [Endpoint(first), Endpoint(second)], Transport = LutraTransport.Rest, Timeout = TimeSpan.FromSeconds(120) });
        await client.PutAsync("a", "first");
        await first.Server.StopAsync();
        await client.PutAsync("a", "second");
        Assert.Equal("second", Encoding.UTF8.GetString((await second.Store.GetAsync("a"))!.Value.Span));
    }

    [Fact]
    public async Task Every_option_has_the_same_effect_as_on_a_node_in_the_process()
    {
        await using var server = await RunningServer.StartAsync();
        await using var client = Client(server);
        await using var twin = await LutraNode.StartInMemoryAsync();
        foreach (var lease in (long[])[1, 2, 3])
            await Task.WhenAll(server.Store.GrantLeaseAsync(3600, lease).AsTask(), twin.GrantLeaseAsync(3600, lease).AsTask());

        // A property test is synchronous.
        var property = Prop.ForAll(Operations.Any(depth: 2).ToArbitrary(), operation =>
            Assert.Equal(RunAsync(twin, operation).GetAwaiter().GetResult(), RunAsync(client, operation).GetAwaiter().GetResult()));
        property.Check(Seeded.Cases(300));
        var all = new RangeOperation(KeyRange.All);
        Assert.Equal(await RunAsync(twin, all), await RunAsync(server.Store, all));
    }

    private static async Task<string> RunAsync(ILutraClient store, Operation operation)
    {
        try
        {
            return Operations.Describe(operation switch
            {
                PutOperation put => await store.PutAsync(put),
                RangeOperation range => await store.RangeAsync(range),
                _ => await store.TransactAsync((TransactionOperation)operation),
            });
        }
        catch (LutraException refusal)
        {
            return refusal.Error.ToString();
        }
    }

    private static LutraClient Client(RunningServer server) => new(new LutraClientOptions { Endpoints = [Endpoint(server)], Transport = LutraTransport.Rest, Timeout = TimeSpan.FromSeconds(120) });

    private static Uri Endpoint(RunningServer server) => new($"http://127.0.0.1:{server.Port}");
}
