using System.Security.Cryptography;
using System.Web;
using Lutra.Acceptance.Processes;
using static Lutra.Acceptance.S3.FakeStore;

namespace Lutra.Acceptance.S3;

/// <summary>What is sent, and what happens when a store misbehaves.</summary>
public sealed class S3ProtocolTests
{
    [LoopbackOnlyFact]
    public async Task A_large_upload_is_one_signed_request_without_chunks_or_trailers()
    {
        var (content, received) = (new byte[20_000_000], new byte[20_000_000]);
        new Random(1).NextBytes(content);
        await using var store = new FakeStore(async (_, client, stop) =>
        {
            await client.WriteAsync("HTTP/1.1 100 Continue\r\n\r\n"u8.ToArray(), stop);
            await client.ReadExactlyAsync(received, stop);
            await SendAsync(client, "");
        });

        await store.Bucket().PutAsync("a/b", content, default);

        var head = Assert.Single(store.Requests);
        Assert.True(content.AsSpan().SequenceEqual(received));
        Assert.StartsWith("PUT /bucket/prefix/a/b?x-id=PutObject ", head, StringComparison.Ordinal);
        Assert.All(
            ["Content-Length: 20000000", "Content-MD5: ", $"x-amz-content-sha256: {Convert.ToHexString(SHA256.HashData(content))}"],
            part => Assert.Contains(part, head, StringComparison.OrdinalIgnoreCase));
        Assert.All(["chunked", "x-amz-trailer", "checksum"], part => Assert.DoesNotContain(part, head, StringComparison.OrdinalIgnoreCase));
    }

    [LoopbackOnlyFact]
    public async Task The_first_name_takes_one_request_which_starts_after_the_given_name()
    {
        await using var store = new FakeStore((_, client, _) => SendAsync(client, Page("more", "log/6", "log/7")));

        Assert.Equal("log/6", (await store.Bucket().ListAsync("log/", "log/5", default).FirstAsync()).Name);
        Assert.Contains("start-after=prefix%2Flog%2F5", Assert.Single(store.Requests), StringComparison.Ordinal);
    }

    [LoopbackOnlyFact]
    public async Task An_empty_page_does_not_end_a_listing()
    {
        await using var store = new FakeStore((store, client, _) =>
            SendAsync(client, store.Requests.Count == 1 ? Page("more") : Page(null, "a")));
        Assert.Equal([new BackupObject("a", 1)], await store.Bucket().ListAsync("", "", default).ToArrayAsync());
    }

    [LoopbackOnlyFact]
    public async Task An_invalid_list_is_not_taken_for_a_short_one()
    {
        string[] bodies =
        [
            "", "Welcome", "<html><body>Welcome</body></html>", Page(null, "a/2", "a/1"), Page("", "a/1"), Page("again"),
            Page(null, "a/").Replace("prefix/", "other/", StringComparison.Ordinal), Page(null, "a/1", "a/2")[..^40],
        ];
        foreach (var body in bodies)
        {
            await using var store = new FakeStore((_, client, _) => SendAsync(client, body));
            foreach (var prefix in new[] { "", "a/" })
                await Assert.ThrowsAsync<IOException>(async () => await store.Bucket().ListAsync(prefix, "", default).ToArrayAsync());
        }
    }

    [LoopbackOnlyFact]
    public async Task Names_are_in_ordinal_order_whatever_the_order_of_the_directories()
    {
        string[] names = ["t-1-k/log/0", "t-1-k/log/1", "t-1.txt", "t-1/log/0", "t-10/log/0"];
        foreach (var knowsDelimiter in new[] { true, false })
        {
            await using var store = new FakeStore((store, client, _) =>
            {
                var query = HttpUtility.ParseQueryString(store.Requests.Last().Split(' ', '?')[2]);
                var listed = names.OrderByDescending(name => name.Split('/')[0], StringComparer.Ordinal)
                    .Where(name => $"prefix/{name}".StartsWith(query["prefix"]!, StringComparison.Ordinal))
                    .Where(name => string.CompareOrdinal($"prefix/{name}", query["start-after"]) > 0)
                    .Select(name => knowsDelimiter && query["delimiter"] == "/" ? name.Split("log/")[0] : name);
                return SendAsync(client, Page(null, [.. listed.Distinct()]));
            });

            foreach (var after in names.Concat(["", "t-1-k/~", "t-1/", "t-1/~"]))
            {
                Assert.Equal(
                    names.Where(name => string.CompareOrdinal(name, after) > 0),
                    await store.Bucket().ListAsync("t-", after, default).Select(found => found.Name).ToArrayAsync());
            }
        }
    }

    [LoopbackOnlyFact]
    public async Task The_bucket_is_named_in_the_host_or_in_the_path_as_chosen()
    {
        await using var proxy = new FakeStore((_, client, _) => SendAsync(client, Page(null)));

        foreach (var (style, url) in new[] { ("", "store.test/bucket"), ("path", "store.test/bucket"), ("virtual", "bucket.store.test/") })
        {
            await ListAsync($"AWS_S3_ADDRESSING_STYLE={style}", "AWS_ENDPOINT_URL=http://store.test");
            Assert.StartsWith($"GET http://{url}", proxy.Requests.Last(), StringComparison.Ordinal);
        }

        Assert.Contains("must be path, virtual or auto", await ListAsync("AWS_S3_ADDRESSING_STYLE=dns"), StringComparison.Ordinal);
        Assert.Contains("needs an endpoint with a host name", await ListAsync("AWS_S3_ADDRESSING_STYLE=virtual"), StringComparison.Ordinal);

        Task<string> ListAsync(params string[] variables) =>
            AwsVariables.ListBackupAsync(AwsVariables.ForStore(proxy.Endpoint, [$"http_proxy={proxy.Endpoint}", .. variables]));
    }

    [LoopbackOnlyFact]
    public async Task A_missing_permission_for_the_key_of_the_bucket_is_named()
    {
        await using var store = new FakeStore((_, client, _) => RefuseAsync(client, 403, "AccessDenied", "Not authorized: kms:Decrypt"));
        var failure = await Assert.ThrowsAsync<IOException>(() => store.Bucket().GetAsync("a", default));
        Assert.EndsWith("need kms:GenerateDataKey and kms:Decrypt for the key of the bucket.", failure.Message, StringComparison.Ordinal);
    }

    [LoopbackOnlyFact]
    public async Task Every_request_times_out_or_is_cancelled_when_the_store_hangs()
    {
        await using var store = new FakeStore((_, _, stop) => Task.Delay(Timeout.Infinite, stop));
        foreach (var request in RequestsTo(store.Bucket(timeoutSeconds: 0.5), default))
            Assert.EndsWith("timed out after 0.5 s without progress.", (await Assert.ThrowsAsync<IOException>(() => request)).Message, StringComparison.Ordinal);

        using var cancelled = new CancellationTokenSource();
        var requests = RequestsTo(store.Bucket(), cancelled.Token);
        await cancelled.CancelAsync();
        foreach (var request in requests)
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => request);

        static Task[] RequestsTo(S3Destination bucket, CancellationToken token) =>
            [bucket.ListAsync("", "", token).AnyAsync(token).AsTask(), bucket.GetAsync("a", token), bucket.PutAsync("a", new byte[20_000_000], token), bucket.DeleteAsync("a", token)];
    }

    [LoopbackOnlyFact]
    public async Task A_download_that_breaks_off_or_stalls_is_repeated_and_a_slow_one_completes()
    {
        const int Length = 60;
        await using var store = new FakeStore(async (store, client, stop) =>
        {
            var attempt = store.Requests.Count;
            await SendAsync(client, "x", Length);
            if (attempt == 2)
                await Task.Delay(Timeout.Infinite, stop);
            for (var sent = 1; attempt == 3 && sent < Length; sent++)
            {
                await Task.Delay(200, stop);
                await client.WriteAsync("x"u8.ToArray(), stop);
            }
        });

        Assert.Equal(Enumerable.Repeat((byte)'x', Length), await store.Bucket(timeoutSeconds: 10).GetAsync("a", default));
        Assert.Equal(3, store.Requests.Count);
    }

    [LoopbackOnlyFact]
    public async Task A_slow_upload_completes()
    {
        var part = new byte[BackupObject.SizeBytesMax / 64];
        await using var store = new FakeStore(async (_, client, stop) =>
        {
            for (var parts = 0; parts < 64; parts++)
                await Task.WhenAll(client.ReadExactlyAsync(part, stop).AsTask(), Task.Delay(250, stop));
            await SendAsync(client, "");
        });

        await store.Bucket(timeoutSeconds: 12).PutAsync("a", new byte[BackupObject.SizeBytesMax], default);
        Assert.Single(store.Requests);
    }
}
