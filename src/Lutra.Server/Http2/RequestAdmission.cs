using Lutra.Node.Hosting.Clients;

namespace Lutra.Server.Http2;

internal static class RequestAdmission
{
    /// <summary>
    /// Waits for the memory of a large request, and lets it arrive meanwhile if there is memory to spare. HAProxy stops reading all streams of
    /// a client while the window of one is closed, so the requests that hold the memory could not finish.
    /// </summary>
    /// <param name="length">The number of bytes that the client will send.</param>
    public static async ValueTask<Reservation> AdmitAsync(this IRequestBody body, ClientAccount client, int length, ValueTask<Reservation> reserving)
    {
        var buffers = !reserving.IsCompleted && client.TryChargeSpare(length);
        if (buffers)
            body.Expect(length);
        try
        {
            var reserved = await reserving;
            body.Expect(length);
            return reserved;
        }
        finally
        {
            if (buffers)
                client.Release(length);
        }
    }
}
