using Lutra.Protocol.Http;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Rest.Replies;

namespace Lutra.Server.Rest.OpenApi;

/// <summary>Serves openapi.json, which lies beside this file. It is written by hand, and tests compare it with the routes.</summary>
internal static class OpenApiRoutes
{
    private static readonly byte[] Document = Read();

    public static RestRoute[] All => [RestRoute.Get("/openapi.json", RequiredAccess.None, GetAsync)];

    private static Task GetAsync(RestCall call)
    {
        call.RequireNoQuery();
        RestOutput.Send(call.Http.Response, MediaTypes.Json, Document);
        return Task.CompletedTask;
    }

    private static byte[] Read()
    {
        using var resource = typeof(OpenApiRoutes).Assembly.GetManifestResourceStream("openapi.json")
            ?? throw new InvalidOperationException("openapi.json is not part of this build.");
        var bytes = new byte[resource.Length];
        resource.ReadExactly(bytes);
        return bytes;
    }
}
