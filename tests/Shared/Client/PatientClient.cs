using Lutra.Client;

namespace Lutra.Testing;

/// <summary>A client for tests that are not about timeouts. On a busy machine, a call can take longer than the default allows.</summary>
internal static class PatientClient
{
    public static LutraClient Connect(string endpoints, LutraTransport transport = LutraTransport.Grpc, ClientCredentials? user = null) =>
        new(new LutraClientOptions
        {
            Endpoints = Endpoints.ParseList(endpoints),
            Prefix = "",
            Transport = transport,
            Credentials = user,
            Timeout = TimeSpan.FromMinutes(2),
            AttemptTimeout = TimeSpan.FromMinutes(1),
        });
}
