using System.Net.Sockets;

namespace Lutra.Bench.Neighbours;

internal static class Connections
{
    /// <summary>A well-behaved client.</summary>
    public static HttpClient To(string endpoint, TimeSpan timeout) =>
        new(new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 }) { BaseAddress = new Uri($"http://{endpoint}"), Timeout = timeout };

    public static bool IsCallFailure(Exception failure) =>
        failure is HttpRequestException or IOException or OperationCanceledException or ObjectDisposedException or SocketException;
}
