using Google.Protobuf;
using Google.Protobuf.Reflection;
using Lutra.Server.Etcd.Grpc;

namespace Lutra.Server.Etcd.Gateway;

/// <summary>Converts etcd's JSON to protobuf. It may use either spelling of a name, and unknown names are ignored.</summary>
internal static class GatewayJson
{
    // A nested transaction takes two levels, and the parser's default limit is 100.
    private const int DepthMax = 300;
    private const int ReasonMax = 300;

    private static readonly JsonParser Parser = new(new JsonParser.Settings(DepthMax).WithIgnoreUnknownFields(true));

    /// <summary>Converts JSON to an encoded message. Blank text is an empty message.</summary>
    public static byte[] Parse(MessageDescriptor shape, string json)
    {
        try
        {
            return ParseStrictly(shape, json);
        }
        catch (GrpcException)
        {
            if (LenientBase64.Repair(shape, json, DepthMax) is not { } repaired)
                throw;
            return ParseStrictly(shape, repaired);
        }
    }

    private static byte[] ParseStrictly(MessageDescriptor shape, string json)
    {
        try
        {
            return string.IsNullOrWhiteSpace(json) ? [] : Parser.Parse(LargeNumbers.Quote(json), shape).ToByteArray();
        }
        catch (Exception malformed) when (malformed is InvalidJsonException or InvalidProtocolBufferException or FormatException or OverflowException)
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, $"the body is not a valid {shape.Name} in JSON: {Shown(malformed.Message)}");
        }
    }

    // The reason may quote the request.
    private static string Shown(string reason) => reason.Length <= ReasonMax ? reason : $"{reason[..ReasonMax]}...";
}
