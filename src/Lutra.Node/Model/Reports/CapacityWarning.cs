using System.Globalization;

namespace Lutra.Node.Model.Reports;

/// <summary>Something that grows and will make requests fail.</summary>
/// <param name="Subject">Stays the same while the numbers in the text change.</param>
/// <param name="IsReached">Requests are already refused.</param>
internal sealed record CapacityWarning(string Subject, string Text, string Advice, bool IsReached = false)
{
    /// <summary>Null below 80% of the limit.</summary>
    public static CapacityWarning? OfLimit(string subject, long used, long limit, string advice) => used == 0 || used < limit * 0.8
        ? null
        : new(subject, string.Create(CultureInfo.InvariantCulture, $"There are {used:N0} {subject}, and the limit is {limit:N0}."), advice, used >= limit);

    public override string ToString() => $"{Text} {Advice}";
}
