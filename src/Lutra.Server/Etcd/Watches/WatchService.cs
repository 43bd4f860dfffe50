using Lutra.Server.Calls.Auth;

namespace Lutra.Server.Etcd.Watches;

/// <summary><c>etcdserverpb.Watch</c>: one stream carries any number of watches.</summary>
internal static class WatchService
{
    public static IEnumerable<EtcdMethod> Methods =>
    [
        new StreamingMethod("/etcdserverpb.Watch/Watch", async (call, requests) =>
        {
            using var stream = new WatchStream(call);
            await stream.RunAsync(requests);
        }) { Access = RequiredAccess.Keys, HasKey = true, IsOpenEnded = true },
    ];
}
