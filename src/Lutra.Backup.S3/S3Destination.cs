using Amazon.S3;
using Amazon.S3.Model;
using Amazon.S3.Util;
using Lutra.Backup.S3;

namespace Lutra;

/// <summary>A backup in a bucket of Amazon S3 or a compatible store. The bucket must exist. Nothing is contacted before the first request.</summary>
public sealed class S3Destination : IBackupDestination
{
    private const int SmallUploadBytesMax = 512 * 1024;
    private const int DeletionsMax = 1000;

    private readonly S3Address address;
    private readonly S3Requests requests;
    private readonly S3Listing listing;

    /// <param name="url">s3://bucket or s3://bucket/prefix.</param>
    /// <exception cref="ArgumentException">The URL or the timeout is invalid.</exception>
    public S3Destination(string url, S3Options? options = null)
    {
        options ??= new S3Options();
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.Timeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Timeout, TimeSpan.FromDays(1));
        (address, requests) = (S3Address.Parse(url), new S3Requests(options));
        (listing, Location) = (new S3Listing(address, requests), address.ToString());
    }

    public string Location { get; }

    public async Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var isSmall = content.Length <= SmallUploadBytesMax;
        var operation = new S3Operation($"Writing {Location}/{name}", "s3:PutObject") { IsSmallUpload = isSmall };
        await requests.RunAsync(operation, SendAsync, cancellationToken).ConfigureAwait(false);

        // One signed body of known length. Buckets with Object Lock require the digest.
        async Task<PutObjectResponse> SendAsync(AmazonS3Client client, Action progressed, CancellationToken token)
        {
            using var stream = new ReadOnlyMemoryStream(content);
            var request = new PutObjectRequest
            {
                BucketName = address.Bucket,
                Key = address.Prefix + name,
                InputStream = stream,
                ContentType = "application/octet-stream",
                MD5Digest = AmazonS3Util.GenerateMD5ChecksumForStream(stream),
                UseChunkEncoding = false,
                DisableDefaultChecksumValidation = true,
            };
            request.StreamTransferProgress += (_, _) => progressed();
            return await client.PutObjectAsync(request, token).ConfigureAwait(false);
        }
    }

    public Task<byte[]?> GetAsync(string name, CancellationToken cancellationToken) => RunUnlessMissingAsync(
        new($"Reading {Location}/{name}", "s3:GetObject") { IsPartOfLongRead = true }, async (client, progressed, token) =>
        {
            using var response = await client.GetObjectAsync(address.Bucket, address.Prefix + name, token).ConfigureAwait(false);
            return await ReadAsync(response, progressed, token).ConfigureAwait(false);
        }, cancellationToken);

    public IAsyncEnumerable<BackupObject> ListAsync(string prefix, string after, CancellationToken cancellationToken) =>
        listing.ListAsync(prefix, after, cancellationToken);

    public Task DeleteAsync(string name, CancellationToken cancellationToken) => RunUnlessMissingAsync(
        new($"Deleting {Location}/{name}", "s3:DeleteObject"),
        (client, _, token) => client.DeleteObjectAsync(address.Bucket, address.Prefix + name, token), cancellationToken);

    /// <summary>Takes one request for a thousand objects. What that request does not delete is deleted singly.</summary>
    public async Task DeleteManyAsync(IReadOnlyList<string> names, CancellationToken cancellationToken)
    {
        foreach (var batch in names.Chunk(DeletionsMax))
        {
            var deleted = batch.Length > 1 ? await TryDeleteAsync(batch, cancellationToken).ConfigureAwait(false) : [];
            foreach (var name in batch.Where(name => !deleted.Contains(address.Prefix + name)))
                await DeleteAsync(name, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <returns>The keys whose deletion the store has confirmed.</returns>
    private async Task<HashSet<string>> TryDeleteAsync(string[] names, CancellationToken cancellationToken)
    {
        try
        {
            var response = await requests.RunAsync(
                new($"Deleting from {Location}", "s3:DeleteObject"),
                (client, _, token) => client.DeleteObjectsAsync(
                    new DeleteObjectsRequest
                    {
                        BucketName = address.Bucket,
                        Objects = [.. names.Select(name => new KeyVersion { Key = address.Prefix + name })],
                    },
                    token),
                cancellationToken).ConfigureAwait(false);
            return [.. (response.DeletedObjects ?? []).Select(deleted => deleted.Key)];
        }
        catch (IOException)
        {
            // Some stores lack this request, or reject its checksum. Any other cause fails the single deletions too, which report it.
            return [];
        }
    }

    /// <returns>Null if the object is missing.</returns>
    private Task<T?> RunUnlessMissingAsync<T>(S3Operation operation, S3Requests.Request<T> request, CancellationToken cancellationToken)
        where T : class => requests.RunAsync<T?>(operation, async (client, progressed, token) =>
        {
            try
            {
                return await request(client, progressed, token).ConfigureAwait(false);
            }
            catch (AmazonS3Exception missing) when (missing.ErrorCode == "NoSuchKey")
            {
                // Not every 404: a missing bucket and a wrong endpoint have that status too.
                return null;
            }
        }, cancellationToken);

    private static async Task<byte[]> ReadAsync(GetObjectResponse response, Action progressed, CancellationToken cancellationToken)
    {
        if (response.ContentLength is < 0 or > BackupObject.SizeBytesMax)
            throw new InvalidDataException(response.ContentLength < 0 ? "The response has no Content-Length." : $"It has {response.ContentLength} bytes, which exceeds the maximum size of a backup object.");
        var content = new byte[response.ContentLength];
        for (var filled = 0; filled < content.Length; progressed())
            filled += await response.ResponseStream.ReadAtLeastAsync(content.AsMemory(filled), 1, throwOnEndOfStream: true, cancellationToken).ConfigureAwait(false);
        return content;
    }
}
