using System.Globalization;
using System.Text;
using Lutra.Protocol.Etcd;
using Lutra.Protocol.Http;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Transport.Http2.Hpack;

namespace Lutra.Server.Etcd.Grpc;

/// <summary>Encodes the status of a call.</summary>
internal static class GrpcTrailers
{
    private const string Status = "grpc-status";

    private static readonly HeaderField[] succeeded = [new(Status, "0") { IsShared = true }];

    /// <param name="refusal">The store's own error for Lutra's client, since several of them share one of etcd's; or null.</param>
    public static HeaderField[] Of(GrpcStatusCode code, string message, LutraException? refusal)
    {
        if (code == GrpcStatusCode.Ok)
            return succeeded;
        List<HeaderField> fields = [new(Status, ((int)code).ToString(CultureInfo.InvariantCulture))];
        if (message.Length > 0)
            fields.Add(new("grpc-message", Encode(message)));
        if (refusal is not null)
            Add(fields, refusal);
        return [.. fields];
    }

    private static void Add(List<HeaderField> fields, LutraException refusal)
    {
        fields.Add(new(LutraHeaders.GrpcErrorCode, ErrorMap.ToProblem(refusal).Code));
        fields.Add(new(LutraHeaders.GrpcErrorDetail, Encode(refusal.Message)));
        if (refusal.Leader is not { } leader)
            return;
        fields.Add(new(LutraHeaders.GrpcLeader, Encode(leader.Label)));
        if (leader.Address is { Length: > 0 } address)
            fields.Add(new(LutraHeaders.GrpcLeaderAddress, Encode(address)));
    }

    /// <summary>Percent-encodes all but printable ASCII (gRPC over HTTP/2, "Status-Message").</summary>
    public static string Encode(string message)
    {
        if (!message.AsSpan().ContainsAnyExceptInRange(' ', '~') && !message.Contains('%', StringComparison.Ordinal))
            return message;
        var encoded = new StringBuilder();
        foreach (var one in Encoding.UTF8.GetBytes(message))
        {
            if (one is >= (byte)' ' and <= (byte)'~' and not (byte)'%')
                encoded.Append((char)one);
            else
                encoded.Append(CultureInfo.InvariantCulture, $"%{one:X2}");
        }

        return encoded.ToString();
    }
}
