using Amazon.S3;

namespace Lutra.Backup.S3;

/// <summary>Runs requests with a timeout that progress resets, and turns their failures into an <see cref="IOException"/>.</summary>
internal sealed class S3Requests(S3Options options)
{
    // A failure is not cached: the next request looks for the configuration again.
    private readonly Lazy<AmazonS3Client> client = new(() => S3Clients.Create(options), LazyThreadSafetyMode.PublicationOnly);

    /// <param name="progressed">Resets the timeout.</param>
    public delegate Task<T> Request<T>(AmazonS3Client client, Action progressed, CancellationToken cancellationToken);

    /// <param name="what">Begins the message, such as "Reading s3://bucket/name".</param>
    /// <param name="attempts">For a request that stalls or breaks off. The library itself retries other failures.</param>
    public async Task<T> RunAsync<T>(string what, string permission, int attempts, Request<T> request, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            using var stalled = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var token = stalled.Token;
            Progressed();
            try
            {
                // The search for credentials can block, and ignores the token.
                return await Task.Run(() => request(client.Value, Progressed, token), token).WaitAsync(token).ConfigureAwait(false);
            }
            catch (Exception fault) when (fault is not OutOfMemoryException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (attempt < attempts && (token.IsCancellationRequested || fault is IOException))
                    continue;
                var reason = token.IsCancellationRequested ? $"The request timed out after {options.Timeout.TotalSeconds} s without progress." : S3Failures.Explain(fault, permission);
                throw new IOException($"{what}{Endpoint} failed: {reason}", fault);
            }

            void Progressed()
            {
                try
                {
                    stalled.CancelAfter(options.Timeout);
                }
                catch (ObjectDisposedException)
                {
                    // The library can report progress after the request has ended.
                }
            }
        }
    }

    private string Endpoint => client is { IsValueCreated: true, Value.Config.ServiceURL: { } url } ? $" at {url.TrimEnd('/')}" : "";
}
