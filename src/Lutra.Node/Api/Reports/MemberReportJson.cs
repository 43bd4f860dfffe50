using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Lutra.Node.Api.Reports;

/// <summary>A <see cref="MemberReport"/> as JSON: names in snake case, durations in milliseconds, times in Unix milliseconds.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(MemberReport))]
internal sealed partial class MemberReportJson : JsonSerializerContext
{
    private static readonly MemberReportJson Format = new(CreateOptions());

    /// <summary>For each context whose types contain a report.</summary>
    public static JsonSerializerOptions CreateOptions() => new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        Converters = { new DurationConverter(), new TimeConverter() },
    };

    public static byte[] Write(MemberReport report) => JsonSerializer.SerializeToUtf8Bytes(report, Format.MemberReport);

    /// <exception cref="JsonException">The bytes are not a report.</exception>
    public static MemberReport Read(ReadOnlySpan<byte> json) =>
        JsonSerializer.Deserialize(json, Format.MemberReport) is { } report && IsWellFormed(report)
            ? report
            : throw new JsonException("The report is null, or one of its lists contains null.");

    /// <summary>Checks what the serializer does not: that no list contains null.</summary>
    public static bool IsWellFormed(MemberReport report)
    {
        object?[]?[] lists =
        [
            report.FailingIssuers,
            report.Waiting, report.Alarms, report.Peers, report.Different, report.Capacity, report.Clients, report.Certificates,
            report.CertificateFaults, report.Refusals, report.StalledSnapshots, report.SavedCopies, report.Following?.Obstacles,
            report.SlowMembers, report.ClientUses, report.BackupLongestNewGaps,
        ];
        return !lists.Any(list => list?.Any(item => item is null) == true);
    }

    private static long ReadMillis(ref Utf8JsonReader reader) =>
        Math.Clamp(reader.GetInt64(), 0, System.DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());

    private sealed class DurationConverter : JsonConverter<TimeSpan>
    {
        public override TimeSpan Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            System.TimeSpan.FromMilliseconds(ReadMillis(ref reader));

        public override void Write(Utf8JsonWriter writer, TimeSpan value, JsonSerializerOptions options) =>
            writer.WriteNumberValue((long)value.TotalMilliseconds);
    }

    private sealed class TimeConverter : JsonConverter<DateTimeOffset>
    {
        public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            System.DateTimeOffset.FromUnixTimeMilliseconds(ReadMillis(ref reader));

        public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.ToUnixTimeMilliseconds());
    }
}
