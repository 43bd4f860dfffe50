using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using Amazon.S3;
using Amazon.S3.Model;
using Amazon.S3.Util;
using Lutra.Backup.S3;

namespace Lutra;

/// <summary>A backup in a bucket of Amazon S3 or a compatible store. The bucket must exist. Nothing is contacted before the first request.</summary>
public sealed class S3Destination : IBackupDestination
{
    // Many callers need only the first name.
    private const int FirstPageSize = 100;
    private const int PageSize = 1000;

    // One broken connection must not end a restore of hours.
    private const int ReadAttempts = 3;

    private readonly S3Address address;
    private readonly S3Requests requests;

    /// <param name="url">s3://bucket or s3://bucket/prefix.</param>
    /// <exception cref="ArgumentException">The URL or the timeout is invalid.</exception>
    public S3Destination(string url, S3Options? options = null)
    {
        options ??= new S3Options();
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.Timeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Timeout, TimeSpan.FromDays(1));
        (address, requests) = (S3Address.Parse(url), new S3Requests(options));
        Location = address.ToString();
    }

    public string Location { get; }

    public async Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var bytes = MemoryMarshal.TryGetArray(content, out var segment) ? segment : content.ToArray();
        using var stream = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count, writable: false);
        await requests.RunAsync($"Writing {Location}/{name}", "s3:PutObject", attempts: 1, SendAsync, cancellationToken).ConfigureAwait(false);

        // One signed body of known length. Buckets with Object Lock require the digest.
        Task<PutObjectResponse> SendAsync(AmazonS3Client client, Action progressed, CancellationToken token)
        {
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
            return client.PutObjectAsync(request, token);
        }
    }

    public Task<byte[]?> GetAsync(string name, CancellationToken cancellationToken) =>
        requests.RunAsync<byte[]?>($"Reading {Location}/{name}", "s3:GetObject", ReadAttempts, async (client, progressed, token) =>
        {
            try
            {
                using var response = await client.GetObjectAsync(address.Bucket, address.Prefix + name, token).ConfigureAwait(false);
                return await ReadAsync(response, progressed, token).ConfigureAwait(false);
            }
            catch (AmazonS3Exception missing) when (IsMissing(missing))
            {
                return null;
            }
        }, cancellationToken);

    public async IAsyncEnumerable<BackupObject> ListAsync(string prefix, string after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // Some stores refuse to start at a name outside of the prefix.
        var startAfter = after.Length > 0 && after.StartsWith(prefix, StringComparison.Ordinal) ? address.Prefix + after : null;
        var (continuation, last) = (default(string), startAfter ?? "");
        do
        {
            var page = await ListPageAsync(prefix, startAfter, continuation, cancellationToken).ConfigureAwait(false);
            foreach (var found in (page.S3Objects ?? []).Where(found => Ascii.IsValid(found.Key.AsSpan(address.Prefix.Length))))
            {
                if (string.CompareOrdinal(found.Key, last) <= 0)
                    throw new IOException($"Listing {Location}/{prefix} failed: The store does not list names in order. Use a general purpose bucket.");
                last = found.Key;
                if (found.Key[address.Prefix.Length..] is var name && string.CompareOrdinal(name, after) > 0)
                    yield return new BackupObject(name, found.Size ?? 0);
            }

            continuation = page.IsTruncated == true ? page.NextContinuationToken : null;
        }
        while (continuation is not null);
    }

    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        requests.RunAsync<DeleteObjectResponse?>($"Deleting {Location}/{name}", "s3:DeleteObject", attempts: 1, async (client, _, token) =>
        {
            try
            {
                return await client.DeleteObjectAsync(address.Bucket, address.Prefix + name, token).ConfigureAwait(false);
            }
            catch (AmazonS3Exception missing) when (IsMissing(missing))
            {
                return null;
            }
        }, cancellationToken);

    // Not every 404: a missing bucket and a wrong endpoint have that status too.
    private static bool IsMissing(AmazonS3Exception refusal) => refusal.ErrorCode == "NoSuchKey";

    private static async Task<byte[]> ReadAsync(GetObjectResponse response, Action progressed, CancellationToken cancellationToken)
    {
        if (response.ContentLength is < 0 or > BackupObject.SizeBytesMax)
            throw new InvalidDataException(response.ContentLength < 0 ? "The response has no Content-Length." : $"It has {response.ContentLength} bytes, which exceeds the maximum size of a backup object.");
        var content = new byte[response.ContentLength];
        for (var filled = 0; filled < content.Length; progressed())
            filled += await response.ResponseStream.ReadAtLeastAsync(content.AsMemory(filled), 1, throwOnEndOfStream: true, cancellationToken).ConfigureAwait(false);
        return content;
    }

    private Task<ListObjectsV2Response> ListPageAsync(string prefix, string? startAfter, string? continuation, CancellationToken cancellationToken) =>
        requests.RunAsync($"Listing {Location}/{prefix}", "s3:ListBucket", continuation is null ? 1 : ReadAttempts, async (client, _, token) =>
        {
            var request = new ListObjectsV2Request
            {
                BucketName = address.Bucket,
                Prefix = address.Prefix + prefix,
                StartAfter = continuation is null ? startAfter : null,
                ContinuationToken = continuation,
                MaxKeys = continuation is null ? FirstPageSize : PageSize,
            };
            var page = await client.ListObjectsV2Async(request, token).ConfigureAwait(false);

            // The library takes any page of a web server for an empty list.
            var isValid = page.Name is not null
                && (page.IsTruncated != true || (page.NextContinuationToken is { Length: > 0 } next && next != continuation))
                && (page.S3Objects ?? []).All(found => found.Key?.StartsWith(request.Prefix, StringComparison.Ordinal) == true);
            return isValid ? page : throw new InvalidDataException("The response is not a valid list of objects. Check that AWS_ENDPOINT_URL is an S3 API.");
        }, cancellationToken);
}
