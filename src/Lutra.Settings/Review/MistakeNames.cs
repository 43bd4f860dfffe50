using System.Text.Json;
using Lutra.Settings.Documents;

namespace Lutra.Settings.Review;

/// <summary>The names by which users allow kinds of mistakes, such as <c>plain-text</c>.</summary>
internal static class MistakeNames
{
    public static IEnumerable<string> All => Kinds.Where(static kind => kind != SettingsMistakes.MixedList).Select(Of);

    private static SettingsMistakes[] Kinds => Enum.GetValues<SettingsMistakes>()[1..];

    /// <summary>The names, separated by commas.</summary>
    public static string Of(SettingsMistakes kinds) =>
        string.Join(',', Kinds.Where(kind => kinds.HasFlag(kind)).Select(kind => JsonNamingPolicy.KebabCaseLower.ConvertName($"{kind}")));

    /// <param name="list">Names, separated by commas; null: none.</param>
    /// <exception cref="LutraException">A name is unknown.</exception>
    public static SettingsMistakes Parse(string? list) => (list?.Split(',', StringSplitOptions.TrimEntries) ?? [])
        .Aggregate(SettingsMistakes.None, static (kinds, name) => kinds | KindOf(name));

    private static SettingsMistakes KindOf(string name) => Array.FindAll(Kinds, kind => Of(kind) == name) is [var found]
        ? found
        : throw new LutraException(
            LutraError.InvalidArgument, $"{SettingNames.Quote(name)} is not a kind of mistake. The kinds are: {string.Join(", ", All)}.");
}
