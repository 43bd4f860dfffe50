using Amazon.Runtime;
using Amazon.SecurityToken;
using Amazon.SecurityToken.Model;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.S3;

/// <summary>The contract of <see cref="IBackupDestination"/>, against MinIO.</summary>
public sealed class S3DestinationTests
{
    [LoopbackOnlyFact]
    public async Task Objects_of_every_size_are_stored_and_deleted_with_the_documented_permissions()
    {
        using var minio = await Minio.StartAsync();
        var options = Minio.OptionsFor(minio.Endpoint, await DocumentedCredentialsAsync(minio));
        var bucket = new S3Destination("s3://bucket/prefix/", options);
        Assert.Equal("s3://bucket/prefix", bucket.Location);
        var random = new byte[BackupObject.SizeBytesMax + 2];
        new Random(1).NextBytes(random);

        foreach (var size in new[] { 0, 1, 100_000, BackupObject.SizeBytesMax })
        {
            await bucket.PutAsync("a/b", random.AsMemory(1, size), default);
            var stored = await bucket.GetAsync("a/b", default);
            Assert.True(stored is not null && random.AsSpan(1, size).SequenceEqual(stored));
            Assert.Equal([new BackupObject("a/b", size)], await bucket.ListAsync("", "", default).ToArrayAsync());
        }

        await bucket.PutAsync("a/b", random, default);
        Assert.Contains("exceeds the maximum size of a backup object", await FailureAsync(bucket.GetAsync("a/b", default)), StringComparison.Ordinal);
        await bucket.DeleteAsync("a/b", default);
        await bucket.DeleteAsync("a/b", default);
        Assert.Null(await bucket.GetAsync("a/b", default));
        Assert.Empty(await bucket.ListAsync("", "", default).ToArrayAsync());

        foreach (var name in new[] { "a/1", "a/2", "a/3" })
            await bucket.PutAsync(name, new byte[1], default);
        await bucket.DeleteManyAsync(["a/1", "a/missing", "a/3"], default);
        Assert.Equal([new BackupObject("a/2", 1)], await bucket.ListAsync("", "", default).ToArrayAsync());

        var elsewhere = new S3Destination("s3://bucket/other", options);
        Assert.EndsWith("need the permission s3:PutObject.", await FailureAsync(elsewhere.PutAsync("a", new byte[1], default)), StringComparison.Ordinal);
        Assert.EndsWith("s3:DeleteObject.", await FailureAsync(elsewhere.DeleteManyAsync(["a", "b"], default)), StringComparison.Ordinal);
    }

    [LoopbackOnlyFact]
    public async Task Listing_crosses_pages_in_ordinal_order_and_stays_within_its_prefix()
    {
        using var minio = await Minio.StartAsync();
        var options = Minio.OptionsFor(minio.Endpoint);
        var bucket = new S3Destination("s3://bucket/päth +1", options);
        string[] names = ["t-1-k/log/0", "t-1/base/0", .. Enumerable.Range(0, 1200).Select(number => $"t-1/log/{number:d4}"), "t-10/log/0", "t-2/log/0"];
        await Parallel.ForEachAsync(names, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (name, token) => await bucket.PutAsync(name, new byte[1], token));
        await new S3Destination("s3://bucket/päth +10", options).PutAsync("t-1/log/0000", new byte[1], default);

        foreach (var (prefix, after) in new[] { ("", ""), ("t-", "t-1/~"), ("t-", "t-1-k/~"), ("t-1/log/", "t-1/"), ("t-1/log/", "t-1/log/0007"), ("t-1/log/", "t-1/log/11"), ("t-1/base/", "t-1/log"), ("u", "") })
        {
            Assert.Equal(
                names.Where(name => name.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(name, after) > 0),
                await bucket.ListAsync(prefix, after, default).Select(found => found.Name).ToArrayAsync());
        }
    }

    [LoopbackOnlyFact]
    public async Task A_missing_bucket_and_wrong_credentials_fail_every_request()
    {
        using var minio = await Minio.StartAsync();
        (string Url, string Key, string Secret, string Advice)[] mistakes =
        [
            ("s3://missing", Minio.AccessKey, Minio.SecretKey, "The bucket does not exist"),
            ("s3://bucket", "unknown", Minio.SecretKey, "Check AWS_ACCESS_KEY_ID"),
            ("s3://bucket", Minio.AccessKey, "wrong-secret", "Check AWS_SECRET_ACCESS_KEY"),
        ];
        foreach (var (url, key, secret, advice) in mistakes)
        {
            var bucket = new S3Destination(url, Minio.OptionsFor(minio.Endpoint, new BasicAWSCredentials(key, secret)));
            Task[] requests = [bucket.ListAsync("", "", default).AnyAsync().AsTask(), bucket.GetAsync("a", default), bucket.PutAsync("a", new byte[5_000_000], default), bucket.DeleteAsync("a", default)];
            foreach (var request in requests)
            {
                var message = await FailureAsync(request);
                Assert.All([url, minio.Endpoint.Authority, advice], part => Assert.Contains(part, message, StringComparison.Ordinal));
                Assert.DoesNotContain(secret, message, StringComparison.Ordinal);
            }
        }
    }

    [Theory]
    [InlineData("s3://")]
    [InlineData("s3:/bucket")]
    [InlineData("s3://user:hunter2@bucket/prefix")]
    [InlineData("s3://user:hunter2/x@bucket")]
    [InlineData("s3://host:9000/bucket")]
    [InlineData("s3://bucket/prefix?secret=hunter2")]
    [InlineData("s3://bucket/a/../b")]
    [InlineData("s3://bucket//a")]
    [InlineData("s3://bucket/a\n")]
    public void An_invalid_URL_is_refused_without_repeating_it(string url) =>
        Assert.DoesNotContain("hunter2", Assert.Throws<ArgumentException>(() => new S3Destination(url)).Message, StringComparison.Ordinal);

    private static async Task<string> FailureAsync(Task request) => (await Assert.ThrowsAsync<IOException>(() => request)).Message;

    private static async Task<AWSCredentials> DocumentedCredentialsAsync(Minio minio)
    {
        var policy = (await File.ReadAllTextAsync(Path.Combine(Repository.Root(), "docs", "operating", "s3.md")))
            .Split("```json")[1].Split("```")[0];
        using var tokens = new AmazonSecurityTokenServiceClient(Minio.AccessKey, Minio.SecretKey, new AmazonSecurityTokenServiceConfig { ServiceURL = minio.Endpoint.AbsoluteUri });
        return (await tokens.AssumeRoleAsync(new AssumeRoleRequest { Policy = policy, RoleArn = "arn:minio:iam:::role/unused", RoleSessionName = "tests" })).Credentials;
    }
}
