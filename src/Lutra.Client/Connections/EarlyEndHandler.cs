namespace Lutra.Client.Connections;

/// <summary>
/// Reports the same error as <see cref="NewConnection"/> if an HTTP/2 connection ends before it has taken its first request.
/// <see cref="SocketsHttpHandler"/> then drops the cause, so the error would otherwise depend on how fast the server closes.
/// </summary>
internal sealed class EarlyEndHandler(HttpMessageHandler connections, Func<Uri, string> reasonOf) : DelegatingHandler(connections)
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (HttpRequestException early)
            when (request.Version.Major == 2 && early is { HttpRequestError: HttpRequestError.Unknown, InnerException: null })
        {
            var url = request.RequestUri!;
            throw new HttpRequestException(
                early.Message, new ConnectionRejectedException(reasonOf(url)) { IsAfterHandshake = url.Scheme == Uri.UriSchemeHttps });
        }
    }
}
