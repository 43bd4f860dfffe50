using System.Text.Json.Serialization;

namespace Lutra.Extensions.Hosting.Scheduling;

/// <summary>What the store remembers of a scheduled job. The format is described in docs/formats.md.</summary>
/// <param name="Schedule">The <see cref="Scheduling.Schedule.Text"/> from which <paramref name="Next"/> was computed.</param>
/// <param name="Next">The earliest due time that has been neither started nor skipped.</param>
/// <param name="LastSuccess">The due time of the last run that succeeded.</param>
internal sealed record JobRecord(
    [property: JsonRequired] string Schedule, [property: JsonRequired] DateTimeOffset Next, JobAttempt? Last, DateTimeOffset? LastSuccess);

/// <summary>The latest attempt at a run.</summary>
/// <param name="Failures">How many attempts at this run have failed, this one included. An interruption is no failure.</param>
/// <param name="By">The name of the machine.</param>
internal sealed record JobAttempt(
    DateTimeOffset Due, int Attempt, int Failures, string State, DateTimeOffset Started, string By, string? Error = null)
{
    public const string Running = "running";
    public const string Succeeded = "succeeded";
    public const string Failed = "failed";
    public const string Interrupted = "interrupted";

    private const int ErrorLengthMax = 500;

    public JobAttempt Fail(string error) =>
        this with { State = Failed, Failures = Failures + 1, Error = error[..Math.Min(error.Length, ErrorLengthMax)] };
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(JobRecord))]
internal sealed partial class JobRecordJson : JsonSerializerContext;
