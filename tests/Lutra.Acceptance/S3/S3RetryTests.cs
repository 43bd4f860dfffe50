using System.Collections.Concurrent;
using Amazon.Runtime;
using Lutra.Acceptance.Processes;
using static Lutra.Acceptance.S3.FakeStore;

namespace Lutra.Acceptance.S3;

/// <summary>Which requests are repeated, and for how long.</summary>
public sealed class S3RetryTests
{
    private readonly ConcurrentQueue<string> warnings = [];

    [LoopbackOnlyFact]
    public async Task A_small_upload_that_stalls_is_repeated_long_before_the_timeout()
    {
        ConcurrentQueue<string> bodies = [];
        await using var store = new FakeStore(async (store, client, stop) =>
        {
            bodies.Enqueue(await store.ReadBodyAsync(client));
            await (bodies.Count == 1 ? Task.Delay(Timeout.Infinite, stop) : SendAsync(client, ""));
        });

        await store.Bucket(timeoutSeconds: 3600).PutAsync("a", "otter"u8.ToArray(), default).WaitAsync(TimeSpan.FromMinutes(2));

        Assert.Equal(["otter", "otter"], bodies.Take(2));
    }

    [LoopbackOnlyFact]
    public async Task A_store_that_is_always_slow_soon_gets_each_upload_once()
    {
        await using var store = new FakeStore(async (store, client, stop) =>
        {
            await store.ReadBodyAsync(client);
            await Task.Delay(store.Requests.Last().Contains("/first", StringComparison.Ordinal) ? 5000 : 2500, stop);
            await SendAsync(client, "");
        });
        var bucket = store.Bucket();

        await bucket.PutAsync("first", new byte[1], default);
        await bucket.PutAsync("second", new byte[1], default);

        Assert.Single(store.Requests, head => head.Contains("/second", StringComparison.Ordinal));
    }

    [LoopbackOnlyFact]
    public async Task What_a_deletion_of_many_objects_does_not_confirm_is_deleted_singly()
    {
        const string A = "<Deleted><Key>prefix/a</Key></Deleted>";
        (string Response, int Status, int Singly)[] cases =
        [
            ($"<DeleteResult>{A}<Deleted><Key>prefix/b</Key></Deleted></DeleteResult>", 200, 0),
            ($"<DeleteResult>{A}</DeleteResult>", 200, 1),
            ("<Error><Code>MissingContentMD5</Code></Error>", 400, 2),
        ];
        foreach (var (response, status, singly) in cases)
        {
            await using var store = new FakeStore(async (store, client, _) =>
            {
                var isSingle = await store.ReadBodyAsync(client) is "";
                await SendAsync(client, isSingle ? "" : response, status: isSingle ? 204 : status);
            });
            await store.Bucket().DeleteManyAsync(["a", "b"], default);
            Assert.Equal(singly, store.Requests.Count(head => head.StartsWith("DELETE", StringComparison.Ordinal)));
        }
    }

    [LoopbackOnlyFact]
    public async Task A_command_outlasts_throttling_and_says_so()
    {
        await using var store = new FakeStore((store, client, _) =>
            store.Requests.Count <= 4 ? RefuseAsync(client, 503, "SlowDown") : SendAsync(client, Page(null)));

        var output = await AwsVariables.ListBackupAsync(AwsVariables.ForStore(store.Endpoint));

        Assert.True(output.Contains("(SlowDown): Refused. Retrying for up to 15 minutes.", StringComparison.Ordinal), output);
        Assert.Contains("contains no backup", output, StringComparison.Ordinal);
    }

    [LoopbackOnlyFact]
    public async Task Downloads_and_listings_outlast_broken_connections_once_the_store_has_responded()
    {
        Func<Stream, Task>[] faults =
        [
            _ => Task.CompletedTask,
            client => SendAsync(client, "<ListBucketResult>", length: 1000),
            client => SendAsync(client, "<html>Bad Gateway</html>", status: 502),
        ];
        await Task.WhenAll(faults.Select(async fault =>
        {
            var (isBroken, warned) = (false, false);
            await using var store = new FakeStore((_, client, _) =>
                isBroken && !warned ? fault(client) : SendAsync(client, Page(null, "a")));
            foreach (var isListing in new[] { false, true })
            {
                var bucket = Reader(store, TimeSpan.FromMinutes(2), _ => warned = true);
                await bucket.GetAsync("a", default);
                (isBroken, warned) = (true, false);
                if (isListing)
                    Assert.Single(await bucket.ListAsync("", "", default).ToArrayAsync());
                else
                    Assert.Equal(Page(null, "a").Length, (await bucket.GetAsync("a", default))?.Length);
                Assert.True(warned);
            }
        }));
    }

    [LoopbackOnlyFact]
    public async Task A_refusal_and_a_store_that_never_responded_fail_at_once()
    {
        await using var refusing = new FakeStore((_, client, _) => RefuseAsync(client, 403, "AccessDenied"));
        await using var closing = new FakeStore((_, _, _) => Task.CompletedTask);

        foreach (var store in new[] { refusing, closing })
            await Assert.ThrowsAsync<IOException>(() => Reader(store, TimeSpan.FromMinutes(1), warnings.Enqueue).GetAsync("a", default));
        Assert.Empty(warnings);
    }

    [LoopbackOnlyFact]
    public async Task An_outage_is_reported_once_and_ends_in_a_failure_or_a_cancellation()
    {
        await using var store = new FakeStore((_, client, _) => RefuseAsync(client, 503, "SlowDown"));
        var bucket = Reader(store, TimeSpan.FromSeconds(1), warnings.Enqueue);

        var failures = await Task.WhenAll("abc".Select(name => Assert.ThrowsAsync<IOException>(() => bucket.GetAsync($"{name}", default))));

        Assert.All(failures, failure => Assert.EndsWith("(SlowDown): Refused.", failure.Message, StringComparison.Ordinal));
        Assert.Single(warnings);
        using var interrupted = new CancellationTokenSource();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => Reader(store, TimeSpan.FromMinutes(1), _ => interrupted.Cancel()).GetAsync("a", interrupted.Token));
    }

    private static S3Destination Reader(FakeStore store, TimeSpan outageMax, Action<string> warn) => new("s3://bucket/prefix", new S3Options
    {
        Endpoint = store.Endpoint,
        Region = "us-east-1",
        Credentials = new BasicAWSCredentials("key", "secret"),
        Timeout = TimeSpan.FromMinutes(2),
        OutageMax = outageMax,
        Warn = warn,
    });
}
