using System.Security.Cryptography;

namespace Lutra.Acceptance.S3;

/// <summary>What is sent, and what happens when a store misbehaves.</summary>
public sealed class S3ProtocolTests
{
    [Fact]
    public async Task A_large_upload_is_one_signed_request_without_chunks_or_trailers()
    {
        var (content, received) = (new byte[20_000_000], new byte[20_000_000]);
        new Random(1).NextBytes(content);
        await using var store = new FakeStore(async (_, client, stop) =>
        {
            await client.WriteAsync("HTTP/1.1 100 Continue\r\n\r\n"u8.ToArray(), stop);
            await client.ReadExactlyAsync(received, stop);
            await FakeStore.SendAsync(client, "");
        });

        await store.Bucket().PutAsync("a/b", content, default);

        var head = Assert.Single(store.Requests);
        Assert.True(content.AsSpan().SequenceEqual(received));
        Assert.All(
            ["PUT /bucket/prefix/a/b ", "Content-Length: 20000000", "Content-MD5: ", $"x-amz-content-sha256: {Convert.ToHexString(SHA256.HashData(content))}"],
            part => Assert.Contains(part, head, StringComparison.OrdinalIgnoreCase));
        Assert.All(["chunked", "x-amz-trailer", "checksum"], part => Assert.DoesNotContain(part, head, StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    public async Task The_first_name_takes_one_request_which_starts_after_the_given_name()
    {
        await using var store = new FakeStore((_, client, _) => FakeStore.SendAsync(client, Page("more", "log/6", "log/7")));

        Assert.Equal("log/6", (await store.Bucket().ListAsync("log/", "log/5", default).FirstAsync()).Name);
        Assert.Contains("start-after=prefix%2Flog%2F5", Assert.Single(store.Requests), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_empty_page_does_not_end_a_listing()
    {
        await using var store = new FakeStore((store, client, _) => FakeStore.SendAsync(client, store.Requests.Count == 1 ? Page("more") : Page(null, "a")));
        Assert.Equal([new BackupObject("a", 1)], await store.Bucket().ListAsync("", "", default).ToArrayAsync());
    }

    [Fact]
    public async Task An_invalid_list_is_not_taken_for_a_short_one()
    {
        foreach (var body in new[] { "", "Welcome", "<html><body>Welcome</body></html>", Page(null, "b", "a"), Page("", "a"), Page("again"), Page(null, "a", "b")[..^40] })
        {
            await using var store = new FakeStore((_, client, _) => FakeStore.SendAsync(client, body));
            await Assert.ThrowsAsync<IOException>(async () => await store.Bucket().ListAsync("", "", default).ToArrayAsync());
        }
    }

    [Fact]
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

    [Fact]
    public async Task A_download_that_breaks_off_or_stalls_is_repeated_and_a_slow_one_completes()
    {
        const int Length = 60;
        await using var store = new FakeStore(async (store, client, stop) =>
        {
            var attempt = store.Requests.Count;
            await FakeStore.SendAsync(client, "x", Length);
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

    [Fact]
    public async Task A_slow_upload_completes()
    {
        var part = new byte[BackupObject.SizeBytesMax / 64];
        await using var store = new FakeStore(async (_, client, stop) =>
        {
            for (var parts = 0; parts < 64; parts++)
                await Task.WhenAll(client.ReadExactlyAsync(part, stop).AsTask(), Task.Delay(250, stop));
            await FakeStore.SendAsync(client, "");
        });

        await store.Bucket(timeoutSeconds: 12).PutAsync("a", new byte[BackupObject.SizeBytesMax], default);
        Assert.Single(store.Requests);
    }

    private static string Page(string? next, params string[] names) =>
        $"<ListBucketResult><Name>bucket</Name><IsTruncated>{(next is null ? "false" : "true")}</IsTruncated><NextContinuationToken>{next}</NextContinuationToken>"
        + $"{string.Concat(names.Select(name => $"<Contents><Key>prefix/{name}</Key><Size>1</Size></Contents>"))}</ListBucketResult>";
}
