using System.Text.Json;
using Google.Protobuf;
using Action = Lutra.Protocol.Etcd.AlarmRequest.Types.AlarmAction;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Etcd;

/// <summary>Alarms as etcd's clients, REST and probes see them. Every test disarms what it raised.</summary>
public sealed class AlarmTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    private const string Alarm = "/etcdserverpb.Maintenance/Alarm";
    private const string Full = "etcdserver: mvcc: database space exceeded";
    private const string Corrupt = "etcdserver: corrupt cluster";

    [Fact]
    public async Task An_alarm_is_raised_listed_and_cleared()
    {
        Assert.Equal("", await ChangeAsync(Action.Activate, 5, V3.AlarmType.None));
        Assert.Equal("5 Nospace", await ChangeAsync(Action.Activate, 5, V3.AlarmType.Nospace));
        Assert.Equal("5 Nospace", await ChangeAsync(Action.Activate, 5, V3.AlarmType.Nospace));
        Assert.Equal("0 Corrupt", await ChangeAsync(Action.Activate, 0, V3.AlarmType.Corrupt));
        Assert.Equal("5 Nospace, 0 Corrupt", await ChangeAsync(Action.Get, 0, V3.AlarmType.None));
        Assert.Equal("5 Nospace", await ChangeAsync(Action.Get, 9, V3.AlarmType.Nospace));
        Assert.Equal("0 Corrupt", await ChangeAsync(Action.Get, 9, V3.AlarmType.Corrupt));
        Assert.Equal("", await ChangeAsync(Action.Get, 0, (V3.AlarmType)7));

        var status = await node.Client.CallAsync<V3.StatusResponse>("/etcdserverpb.Maintenance/Status", new V3.StatusRequest());
        Assert.Equal(["memberID:5 alarm:NOSPACE ", "alarm:CORRUPT "], status.Errors);

        Assert.Equal("", await ChangeAsync(Action.Deactivate, 6, V3.AlarmType.Nospace));
        Assert.Equal("", await ChangeAsync(Action.Deactivate, 5, V3.AlarmType.None));
        Assert.Equal("", await ChangeAsync(Action.Deactivate, 5, (V3.AlarmType)7));
        Assert.Equal("5 Nospace", await ChangeAsync(Action.Deactivate, 5, V3.AlarmType.Nospace));
        Assert.Equal("0 Corrupt", await ChangeAsync(Action.Deactivate, 0, V3.AlarmType.Corrupt));
        Assert.Equal("", await ChangeAsync(Action.Get, 0, V3.AlarmType.None));
        await node.RefusedAsync(Alarm, new V3.AlarmRequest { Action = Action.Activate, Alarm = (V3.AlarmType)7 }, 3, "lutra: unknown alarm 7");
        await node.RefusedAsync(Alarm, new V3.AlarmRequest { Action = (Action)9 }, 3, "lutra: unknown alarm action 9");
    }

    [Fact]
    public async Task A_full_cluster_refuses_writes_with_etcds_text()
    {
        var key = node.Name();
        await node.PutAsync(key, "x");
        await ChangeAsync(Action.Activate, 1, V3.AlarmType.Nospace);
        await node.RefusedAsync("/etcdserverpb.KV/Put", new V3.PutRequest { Key = EtcdNode.Bytes(key) }, 8, Full);
        await node.RefusedAsync("/etcdserverpb.KV/Txn", new V3.TxnRequest { Failure = { Put(key) } }, 8, Full);
        await node.RefusedAsync("/etcdserverpb.Lease/LeaseGrant", new V3.LeaseGrantRequest { TTL = 60 }, 8, Full);
        Assert.Equal(1, (await node.RangeAsync(new V3.RangeRequest { Key = EtcdNode.Bytes(key) })).Count);
        Assert.Equal(1, (await node.DeleteAsync(key)).Deleted);
        Assert.Equal((503, "ALARM NOSPACE"), await HealthAsync("/health"));
        Assert.Equal((503, "ALARM NOSPACE"), await HealthAsync("/health?exclude=CORRUPT"));
        Assert.Equal(200, (await HealthAsync("/health?exclude=NOSPACE")).Status);
        await ChangeAsync(Action.Deactivate, 1, V3.AlarmType.Nospace);
        await node.PutAsync(key, "x");
        Assert.Equal(200, (await HealthAsync("/health")).Status);
    }

    [Fact]
    public async Task A_corrupt_cluster_refuses_every_change_with_etcds_text()
    {
        var key = node.Name();
        await node.PutAsync(key, "x");
        await ChangeAsync(Action.Activate, 1, V3.AlarmType.Corrupt);
        foreach (var (path, request) in (List<(string, IMessage)>)
        [
            ("/etcdserverpb.KV/Put", new V3.PutRequest { Key = EtcdNode.Bytes(key) }), ("/etcdserverpb.KV/DeleteRange", new V3.DeleteRangeRequest { Key = EtcdNode.Bytes(key) }),
            ("/etcdserverpb.KV/Txn", new V3.TxnRequest { Success = { Put(key) } }), ("/etcdserverpb.KV/Compact", new V3.CompactionRequest { Revision = 1 }),
            ("/etcdserverpb.Lease/LeaseGrant", new V3.LeaseGrantRequest { TTL = 60 }), ("/etcdserverpb.Lease/LeaseRevoke", new V3.LeaseRevokeRequest { ID = 5 }),
        ])
            await node.RefusedAsync(path, request, 15, Corrupt);

        // Errors in the request itself are reported first.
        await node.RefusedAsync("/etcdserverpb.KV/Put", new V3.PutRequest(), 3, "etcdserver: key is not provided");
        Assert.Equal(1, (await node.RangeAsync(new V3.RangeRequest { Key = EtcdNode.Bytes(key) })).Count);
        var read = new V3.TxnRequest { Success = { new V3.RequestOp { RequestRange = new V3.RangeRequest { Key = EtcdNode.Bytes(key) } } } };
        Assert.True((await node.Client.CallAsync<V3.TxnResponse>("/etcdserverpb.KV/Txn", read)).Succeeded);

        // Over REST, and to probes.
        using var http = new HttpClient { BaseAddress = new Uri($"http://{node.Served.Address}") };
        using var put = await http.PutAsync($"/key/{Uri.EscapeDataString(key)}", new StringContent("""{"value":"y"}""", null, "application/json"));
        Assert.Equal((409, "corrupt"), ((int)put.StatusCode, JsonElement.Parse(await put.Content.ReadAsStringAsync()).GetProperty("code").GetString()));
        var status = JsonElement.Parse(await http.GetStringAsync("/status"));
        Assert.Equal("""[{"member_id":"0000000000000001","alarm":"CORRUPT"}]""", status.GetProperty("alarms").GetRawText());
        Assert.StartsWith("the alarm CORRUPT", status.GetProperty("health").GetString(), StringComparison.Ordinal);
        Assert.Equal((503, "ALARM CORRUPT"), await HealthAsync("/health"));
        using var ready = await http.GetAsync("/readyz/data_corruption");
        Assert.Equal(503, (int)ready.StatusCode);
        Assert.Contains("alarm activated: CORRUPT", await ready.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        await ChangeAsync(Action.Deactivate, 1, V3.AlarmType.Corrupt);
        await node.PutAsync(key, "x");
    }

    [Fact]
    public async Task Alarms_work_through_the_gateway()
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://{node.Served.Address}") };
        async Task<string> PostAsync(string body)
        {
            using var reply = await http.PostAsync("/v3/maintenance/alarm", new StringContent(body));
            return JsonElement.Parse(await reply.Content.ReadAsStringAsync()) is var root && root.TryGetProperty("alarms", out var alarms) ? JsonSerializer.Serialize(alarms) : "";
        }

        Assert.Equal("""[{"memberID":"5","alarm":"NOSPACE"}]""", await PostAsync("""{"action":"ACTIVATE","memberID":"5","alarm":"NOSPACE"}"""));
        Assert.Equal("""[{"memberID":"5","alarm":"NOSPACE"}]""", await PostAsync("{}"));
        Assert.Equal("""[{"memberID":"5","alarm":"NOSPACE"}]""", await PostAsync("""{"action":2,"memberID":5,"alarm":1}"""));
        Assert.Equal("", await PostAsync("{}"));
    }

    private static V3.RequestOp Put(string key) => new() { RequestPut = new V3.PutRequest { Key = EtcdNode.Bytes(key) } };

    private async Task<(int Status, string Reason)> HealthAsync(string path)
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://{node.Served.Address}") };
        using var reply = await http.GetAsync(path);
        return ((int)reply.StatusCode, JsonElement.Parse(await reply.Content.ReadAsStringAsync()).GetProperty("reason").GetString()!);
    }

    private async Task<string> ChangeAsync(Action action, ulong member, V3.AlarmType alarm)
    {
        var reply = await node.Client.CallAsync<V3.AlarmResponse>(Alarm, new V3.AlarmRequest { Action = action, MemberID = member, Alarm = alarm });
        Assert.NotEqual(0UL, reply.Header.MemberId);
        return string.Join(", ", reply.Alarms.Select(each => $"{each.MemberID} {each.Alarm}"));
    }
}
