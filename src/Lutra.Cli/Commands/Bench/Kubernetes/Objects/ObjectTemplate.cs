using System.Text;
using System.Text.RegularExpressions;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Objects;

/// <summary>
/// Derives values from one that kube-apiserver stored, by replacing its ids, addresses, names and times. A text that the sample repeats
/// is repeated in the result, so both have the same size and compress alike.
/// </summary>
internal sealed partial class ObjectTemplate
{
    private static readonly byte[] Hex = [.. "0123456789abcdef"u8];
    private static readonly byte[] Digits = [.. "0123456789121234"u8];
    private static readonly byte[] Letters = [.. "aeioucdglmnprste"u8];

    private readonly byte[] sample;
    private readonly List<Gap> gaps = [];
    private readonly List<(int Start, bool IsLatest)> times = [];
    private readonly List<int> fractions = [];

    public ObjectTemplate(byte[] sample)
    {
        this.sample = sample;
        var text = Encoding.Latin1.GetString(sample);
        if (Team().Match(text) is { Success: true } team)
        {
            for (var at = 0; (at = text.IndexOf(team.Value, at, StringComparison.Ordinal)) >= 0; at += team.Length)
                gaps.Add(new Gap(at, team.Length, SeedOf(team.Value), Letters, IsOfGroup: true));
        }

        foreach (Match match in Varying().Matches(text))
        {
            AddGaps(match.Groups["id"], Hex, isOfGroup: false);
            AddGaps(match.Groups["digest"], Hex, isOfGroup: true);
            AddGaps(match.Groups["address"], Digits, isOfGroup: false);
            AddGaps(match.Groups["set"], Letters, isOfGroup: true);
            AddGaps(match.Groups["replica"], Letters, isOfGroup: false);
        }

        var found = Time().Matches(text);
        var latest = found.Max(time => SecondsAt(time.Groups["seconds"].Index));
        foreach (Match time in found)
        {
            var start = time.Groups["seconds"].Index;
            times.Add((start, SecondsAt(start) == latest));
            if (time.Groups["fraction"] is { Success: true } fraction)
                fractions.Add(fraction.Index);
        }
    }

    public int Length => sample.Length;

    /// <summary>Writes the first <see cref="Length"/> bytes. Versions of an object differ in their latest time.</summary>
    public void Write(Span<byte> value, ObjectId id, long version)
    {
        sample.CopyTo(value);
        var (own, shared) = (id.Hash, ObjectId.Mix((ulong)id.Group));
        foreach (var gap in gaps)
        {
            var seed = gap.Seed + (gap.IsOfGroup ? shared : own);
            var (bits, alphabet) = (0UL, gap.Alphabet);
            var text = value.Slice(gap.Start, gap.Length);
            for (var at = 0; at < text.Length; at++, bits >>= 4)
            {
                if (at % 16 == 0)
                    bits = seed = ObjectId.Mix(seed);
                text[at] = alphabet[bits & 15];
            }
        }

        // The objects were created within about twelve days.
        var age = own & 0xFFFFF;
        foreach (var (start, isLatest) in times)
            WriteVarintBytes(value.Slice(start, 4), SecondsAt(start) + age + (isLatest ? 10 * (ulong)version : 0));
        foreach (var start in fractions)
            WriteVarintBytes(value.Slice(start, 3), ObjectId.Mix(own + (ulong)version));
    }

    private static void WriteVarintBytes(Span<byte> bytes, ulong number)
    {
        for (var at = 0; at < bytes.Length; at++, number >>= 7)
            bytes[at] = (byte)(number | 0x80);
    }

    private static ulong SeedOf(string text) => text.Aggregate(0UL, (seed, letter) => ObjectId.Mix(seed + letter));

    private ulong SecondsAt(int start)
    {
        var seconds = 0UL;
        for (var at = 3; at >= 0; at--)
            seconds = (seconds << 7) | (sample[start + at] & 0x7FUL);
        return seconds;
    }

    private void AddGaps(Group group, byte[] alphabet, bool isOfGroup)
    {
        foreach (Capture text in group.Captures)
            gaps.Add(new Gap(text.Index, text.Length, SeedOf(text.Value), alphabet, isOfGroup));
    }

    // The samples' namespaces are named after their applications.
    [GeneratedRegex("(?<=team-)[a-z]+")]
    private static partial Regex Team();

    [GeneratedRegex("""
        sha256:(?<digest>[0-9a-f]{64})
        | (?<id>[0-9a-f]{8}) (-(?<id>[0-9a-f]{4})){3} -(?<id>[0-9a-f]{12})
        | (?<id>[0-9a-f]{16,})
        | 100? ([-.](?<address>[0-9]{1,3})){3}
        | -(?<set>[b-z2-9-[eiouy]]{10}) (-(?<replica>[b-z2-9]{5}))?
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Varying();

    // Protobuf's Timestamp: seconds in five bytes, then nanoseconds.
    [GeneratedRegex(@"\x08(?<seconds>[\x80-\xff]{4})[\x06-\x0f]\x10(?<fraction>[\x80-\xff]{3})?")]
    private static partial Regex Time();

    private readonly record struct Gap(int Start, int Length, ulong Seed, byte[] Alphabet, bool IsOfGroup);
}
