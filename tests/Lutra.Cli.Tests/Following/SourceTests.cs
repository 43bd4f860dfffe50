using Google.Protobuf;
using Lutra.Client.Grpc;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;
using Lutra.Server.Tls;
using Lutra.Standby;
using Lutra.Tls;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Cli.Tests.Following;

public sealed class SourceTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(7)]
    [InlineData(int.MaxValue)]
    public async Task A_large_response_of_a_watch_is_read_in_fragments(int bytesAtOnce)
    {
        var large = new V3.WatchResponse { Header = new() { Revision = 9 } };
        large.Events.AddRange(Enumerable.Range(0, 1000).Select(
            at => new V3.Event { Kv = new() { Version = at, Value = ByteString.CopyFrom(new byte[at == 500 ? 600_000 : at]) } }));
        var last = new V3.WatchResponse { WatchId = -1, CompactRevision = 3, Fragment = true };
        using var bytes = new MemoryStream([.. GrpcFrames.Of(large), .. GrpcFrames.Of(last), 0, 0, 0, 0, 2, 0x5a, 9]);
        var reader = new WatchReader(
            (buffer, stop) => bytes.ReadAtLeastAsync(buffer[..Math.Min(buffer.Length, bytesAtOnce)], 1, true, stop));
        List<V3.WatchResponse> parts = [];
        while (parts is not [.., { Fragment: false }])
            parts.Add(await reader.NextAsync(Stop));
        Assert.Equal(3, parts.Count);
        Assert.Equal(large.Events, parts.SelectMany(part => part.Events));
        Assert.Equal(last, await reader.NextAsync(Stop));
        await Assert.ThrowsAsync<LutraException>(async () => await reader.NextAsync(Stop));
    }

    [Theory]
    [InlineData("abc", "abc", 2, true)]
    [InlineData("abc", "abc", 3, false)]
    [InlineData("a", "a", 1, true)]
    [InlineData("a", "a", 2, false)]
    [InlineData("ab", "a", 1, true)]
    [InlineData("ab", "ab", 1, false)]
    [InlineData("ab", "", 2, false)]
    public void Passwords_are_kept_only_if_visible_changes_explain_the_auth_revision(string roles, string granted, ulong added, bool isKept)
    {
        Assert.Equal(isKept, AccountReader.KeepsPasswords(Of("ab", "ab", 10), Of(roles, granted, 10 + added)));

        static AuthState Of(string roles, string granted, ulong revision) => AuthState.Create(
            false, revision, [new("al", "", true, [.. granted.Select(name => $"{name}")])],
            roles.Select(name => new RoleAccount($"{name}", [])));
    }

    [Theory]
    [InlineData("http", null, null, false)]
    [InlineData("https", null, null, true)]
    [InlineData("https", null, false, false)]
    [InlineData("https", "client.crt", false, true)]
    [InlineData("https", "client.crt", true, false)]
    public void A_standby_must_be_as_closed_as_its_source(string scheme, string? certificate, bool? needsOne, bool isOpen)
    {
        var files = new TlsFiles(certificate, null, null);
        var server = needsOne is { } required ? new ServerTlsOptions { Files = files, ClientCertificateRequired = required } : null;
        Assert.Equal(isOpen, (SettingsOf($"{scheme}://etcd") with { Tls = new() { Files = files } }).ExposureOf(server) is not null);
    }

    [Fact]
    public void Advertised_addresses_in_cleartext_or_on_this_machine_are_not_used_for_a_remote_source()
    {
        using var source = new SourceCluster(SettingsOf("https://balancer"), () => null);
        source.Notes.Urls = ["http://plain", "https://localhost:2379", "https://0.0.0.0:2379", "?", "https://member"];
        Assert.Equal("member", Assert.Single(source.Advertised).Endpoint.Host);
    }

    [Fact]
    public async Task A_source_that_its_standby_has_frozen_refuses_linearizable_reads_and_renewals()
    {
        const ulong Fence = 0x1234abcd_00000001;
        await using var served = await ServedNode.StartAsync();
        var lease = (await served.Node.GrantLeaseAsync(7200)).Lease;
        var written = (await served.Node.PutAsync("a", "1")).Revision;
        var settings = SettingsOf($"http://{served.Address}");
        using var member = new SourceMember(settings.Endpoints[0], settings);
        await member.CorruptAlarmAsync(V3.AlarmRequest.Types.AlarmAction.Activate, member: 1, Stop);
        await member.CorruptAlarmAsync(V3.AlarmRequest.Types.AlarmAction.Activate, Fence, Stop);
        Func<Task>[] calls = [async () => await served.Node.GetAsync("a"), async () => await served.Node.KeepAliveAsync(lease)];
        foreach (var call in calls)
            Assert.Contains("standby 1234abcd", (await Assert.ThrowsAsync<LutraException>(call)).Message, StringComparison.Ordinal);
        Assert.NotNull(await served.Node.GetAsync("a", new ReadOptions(Consistency.Local)));
        Assert.Equal(written.Value, (await member.PositionAsync(Stop)).Revision);

        // The other alarm refuses neither.
        await member.CorruptAlarmAsync(V3.AlarmRequest.Types.AlarmAction.Deactivate, Fence, Stop);
        await Task.WhenAll(calls.Select(call => call()));
    }

    [Fact]
    public void A_failure_is_reported_throughout_the_pause_before_the_next_attempt()
    {
        var (clock, pause, report) = (new Clock(), TimeSpan.FromMinutes(15), new FollowReport());
        var status = new FollowStatus(clock);
        for (var attempt = 0; attempt < 2; attempt++, clock.Elapsed += pause)
        {
            status.SessionFailed("The disk is full.");
            status.KeepSessionFailure(pause);
        }

        status.AddTo(report);
        Assert.Equal("The disk is full.", report.Failure);
        clock.Elapsed += pause;
        status.AddTo(report);
        Assert.Null(report.Failure);
    }

    [Fact]
    public void Members_that_fail_in_turn_are_logged_once_each()
    {
        var status = new FollowStatus();
        Assert.Equal("abc", string.Concat("abcabc".Where(member => status.SessionFailed($"{member} is down."))));
        status.ClearSessionFailure();
        Assert.True(status.SessionFailed("a is down."));
    }

    private static FollowSettings SettingsOf(string url) =>
        new([new Uri(url)], Tls: null, User: null, TimeSpan.FromHours(1), OptionNames.Serve);

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Elapsed { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Elapsed.Ticks;
    }
}
