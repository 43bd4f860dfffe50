namespace Lutra.Node.Model.Reports;

/// <summary>A member that has been much slower than the others for several seconds. Part of the JSON of a member's report.</summary>
/// <param name="Cause">One of <see cref="Causes"/>.</param>
/// <param name="Millis">What the member measures for that cause.</param>
/// <param name="UsualMillis">The median of the voters.</param>
internal sealed record SlowMember(string Name, string Cause, int Millis, int UsualMillis)
{
    public const string Pauses = "pauses";
    public const string Link = "link";
    public const string Disk = "disk";

    public static IReadOnlyList<string> Causes { get; } = [Pauses, Link, Disk];
}
