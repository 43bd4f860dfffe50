using System.Text.Json;
using System.Text.Json.Serialization;

namespace Lutra.Protocol.Operators;

/// <summary>The response to <c>GET /doctor</c>.</summary>
/// <param name="Answering">The members that are reachable.</param>
internal sealed record DoctorReply(int Members, int Answering, Finding[] Findings)
{
    /// <exception cref="JsonException">The JSON is not such a response.</exception>
    public static DoctorReply Read(JsonElement json) =>
        json.Deserialize(OperatorJson.Default.DoctorReply) is { } reply && reply.Findings.All(finding => finding is not null)
            ? reply
            : throw new JsonException("The response is not a list of findings.");
}

/// <param name="Acknowledged">How many findings were new.</param>
internal sealed record AcknowledgeReply(int Acknowledged);

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata, PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(DoctorReply))]
[JsonSerializable(typeof(AcknowledgeReply))]
internal sealed partial class OperatorJson : JsonSerializerContext;
