using System.Buffers;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Rest.Kv;

/// <summary>Refuses etcd's v2 API in that API's own format. An etcdctl before 3.4 speaks it by default.</summary>
internal static class EtcdV2
{
    public static Task Refuse(HttpResponse response)
    {
        response.StatusCode = StatusCodes.Status404NotFound;
        response.ContentType = "application/json";
        response.BodyWriter.Write("{\"errorCode\":404,\"message\":\"The v2 API is not served: use v3 (etcdctl: ETCDCTL_API=3)\",\"cause\":\"/v2\",\"index\":0}\n"u8);
        return Task.CompletedTask;
    }
}
