using System.Text;
using Google.Protobuf;
using Lutra.Server.Tests.Etcd;
using Lutra.Server.Tests.Support;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Metrics;

/// <summary>The metrics that dashboards and alerts for etcd use.</summary>
public sealed class EtcdMetricsTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    [Fact]
    public async Task Calls_are_counted_by_method_type_and_status()
    {
        const string put = "grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"}";
        const string watching = "grpc_method=\"Watch\",grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"}";
        var before = await ScrapeAsync();
        await node.PutAsync(node.Name(), "value");
        await node.RefusedAsync("/etcdserverpb.KV/Put", new V3.PutRequest(), 3, "etcdserver: key is not provided");
        using var watch = await node.Client.OpenAsync("/etcdserverpb.Watch/Watch");
        await watch.SendAsync(new V3.WatchRequest { CreateRequest = new V3.WatchCreateRequest { Key = ByteString.CopyFromUtf8("a") } });
        Assert.True((await watch.ReadAsync<V3.WatchResponse>())!.Created);

        // A call is counted as handled after its response was sent.
        const string succeeded = "grpc_server_handled_total{grpc_code=\"OK\"," + put;
        const string refused = "grpc_server_handled_total{grpc_code=\"InvalidArgument\"," + put;
        var lines = await Poll.ValueAsync(ScrapeAsync, now => now[succeeded] > before[succeeded] && now[refused] > before[refused]);
        Assert.Equal((2, 1, 1, 2), (
            Since("grpc_server_started_total{" + put), Since(succeeded), Since(refused), Since("grpc_server_msg_received_total{" + put)));
        Assert.Equal((1, 0, 1, 1), (
            lines["grpc_server_started_total{" + watching], lines["grpc_server_handled_total{grpc_code=\"OK\"," + watching],
            lines["grpc_server_msg_sent_total{" + watching], lines["etcd_debugging_mvcc_watch_stream_total"]));
        Assert.Equal(0, lines["grpc_server_handled_total{grpc_code=\"Unavailable\",grpc_method=\"Snapshot\",grpc_service=\"etcdserverpb.Maintenance\",grpc_type=\"server_stream\"}"]);
        Assert.True(Since("etcd_network_client_grpc_received_bytes_total") > 0);

        double Since(string name) => lines[name] - before[name];
    }

    [Fact]
    public async Task Gateway_calls_are_counted_and_locks_are_not_timed()
    {
        const string put = "grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"}";
        const string locking = "grpc_method=\"Lock\",grpc_service=\"v3lockpb.Lock\",grpc_type=\"unary\"}";
        var before = await ScrapeAsync();
        var port = new Uri($"http://{node.Served.Address}").Port;
        var lease = (await node.Node.GrantLeaseAsync(3600)).Lease;
        await PostAsync("kv/put", """{"key":"eg=="}""");
        await PostAsync("kv/put", "{}");
        await PostAsync("lock/lock", $$"""{"name":"eg==","lease":"{{lease}}"}""");
        var lines = await ScrapeAsync();
        Assert.Equal((2, 2, 1), (Since("started_total{" + put), Since("msg_received_total{" + put), Since("msg_sent_total{" + put)));
        Assert.Equal((1, 1, 1), (Handled("OK", put), Handled("InvalidArgument", put), Handled("OK", locking)));
        Assert.Equal((2, 0), (Since("handling_seconds_count{" + put), Since("handling_seconds_count{" + locking)));

        Task PostAsync(string path, string json) =>
            RawHttp.SendAsync(port, "POST", $"/v3/{path}", body: Encoding.UTF8.GetBytes(json));
        double Handled(string code, string method) => Since($"handled_total{{grpc_code=\"{code}\",{method}");
        double Since(string name) => lines.GetValueOrDefault($"grpc_server_{name}") - before.GetValueOrDefault($"grpc_server_{name}");
    }

    [Theory]
    [InlineData("auth/authenticate", "Authenticate", false)]
    [InlineData("auth/user/add", "UserAdd", false)]
    [InlineData("cluster/member/promote", "MemberPromote", false)]
    [InlineData("kv/range", "Range", true)]
    public async Task Only_methods_that_are_slow_by_design_are_not_timed(string path, string method, bool isTimed)
    {
        await RawHttp.SendAsync(new Uri($"http://{node.Served.Address}").Port, "POST", $"/v3/{path}", body: "{}"u8.ToArray());
        var lines = (await ScrapeAsync()).Where(line => line.Key.Contains($"grpc_method=\"{method}\"", StringComparison.Ordinal)).ToList();
        Assert.Contains(lines, line => line.Key.StartsWith("grpc_server_started_total", StringComparison.Ordinal) && line.Value > 0);
        Assert.Equal(isTimed, lines.Exists(line => line.Key.StartsWith("grpc_server_handling_seconds", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Metrics_used_by_common_alerts_have_values()
    {
        await node.PutAsync(node.Name(), "value");
        var lines = await ScrapeAsync();
        Assert.Equal((1, 1, 0), (lines["etcd_server_has_leader"], lines["etcd_server_is_leader"], lines["etcd_server_is_learner"]));
        Assert.Equal(node.Node.Revision.Value, lines["etcd_debugging_mvcc_current_revision"]);
        Assert.True(lines["etcd_mvcc_db_total_size_in_bytes"] > 0);
        Assert.True(lines["etcd_disk_wal_fsync_duration_seconds_count"] > 0);
        Assert.True(lines["etcd_disk_backend_commit_duration_seconds_count"] > 0);
        Assert.True(lines["etcd_server_proposals_committed_total"] >= lines["etcd_server_proposals_applied_total"]);
        Assert.True(lines["process_virtual_memory_bytes"] > 0);
        foreach (var name in (string[])["etcd_server_leader_changes_seen_total", "etcd_server_proposals_failed_total", "etcd_server_proposals_pending"])
            Assert.Contains(name, lines);
    }

    [Fact]
    public async Task Operations_are_counted_once()
    {
        var name = node.Name();
        var before = await ScrapeAsync();
        await node.PutAsync(name + "a", "value");
        await node.DeleteAsync(name + "a");
        await node.RangeAsync(new V3.RangeRequest { Key = EtcdNode.Bytes(name) });
        var both = new V3.TxnRequest
        {
            Success =
            {
                new V3.RequestOp { RequestPut = new V3.PutRequest { Key = EtcdNode.Bytes(name + "b") } },
                new V3.RequestOp { RequestPut = new V3.PutRequest { Key = EtcdNode.Bytes(name + "c") } },
                new V3.RequestOp { RequestRange = new V3.RangeRequest { Key = EtcdNode.Bytes(name + "b") } },
            },
        };
        await node.Client.CallAsync<V3.TxnResponse>("/etcdserverpb.KV/Txn", both);
        var lease = (await node.Client.CallAsync<V3.LeaseGrantResponse>("/etcdserverpb.Lease/LeaseGrant", new V3.LeaseGrantRequest { TTL = 60 })).ID;
        await node.Node.KeepAliveAsync(lease);
        await node.PutAsync(name + "d", "value", lease);
        await node.Client.CallAsync<V3.LeaseRevokeResponse>("/etcdserverpb.Lease/LeaseRevoke", new V3.LeaseRevokeRequest { ID = lease });
        await node.RefusedAsync("/etcdserverpb.Lease/LeaseRevoke", new V3.LeaseRevokeRequest { ID = lease }, 5, "etcdserver: requested lease not found");
        var lines = await ScrapeAsync();
        Assert.Equal((4, 2, 2, 1), (Since("etcd_mvcc_put_total"), Since("etcd_mvcc_delete_total"), Since("etcd_mvcc_range_total"), Since("etcd_mvcc_txn_total")));
        Assert.Equal((1, 1, 1, 0), (
            Since("etcd_debugging_lease_granted_total"), Since("etcd_debugging_lease_revoked_total"), Since("etcd_debugging_lease_renewed_total"),
            Since("etcd_debugging_server_lease_expired_total")));
        Assert.Contains("etcd_server_slow_apply_total", lines);
        Assert.DoesNotContain("etcd_server_quota_backend_bytes", lines);

        double Since(string metric) => lines[metric] - before[metric];
    }

    private async Task<Dictionary<string, double>> ScrapeAsync()
    {
        using var http = new HttpClient();

        // A scrape lacks the metrics of consensus if the loop was slow to answer.
        var scraped = await Poll.ValueAsync(
            () => http.GetStringAsync($"http://{node.Served.Address}/metrics"),
            text => text.Contains("\nlutra_loop_up 1\n", StringComparison.Ordinal));
        return scraped.Split('\n').Where(line => line.Length > 0 && line[0] != '#')
            .ToDictionary(line => line[..line.LastIndexOf(' ')], line => double.Parse(line[(line.LastIndexOf(' ') + 1)..], System.Globalization.CultureInfo.InvariantCulture));
    }
}
