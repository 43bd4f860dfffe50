using Lutra.Extensions.Hosting;

namespace Lutra;

/// <summary>Where a cache keeps its entries.</summary>
public sealed class LutraCacheOptions
{
    // An instance of its own, unlike the same text when an application gives it. A binder also sets the value that it has found.
    private static readonly string PrefixDefault = new("cache/");

    /// <summary>The service key of the <see cref="ILutraClient"/>; null: the one without a key.</summary>
    public string? Store { get; set; }

    /// <summary>Precedes the key of each entry. Default: "cache/", below the application's prefix.</summary>
    public string Prefix { get; set; } = PrefixDefault;

    /// <summary>
    /// With <see cref="Consistency.Local"/>, an embedded node reads from its own memory, and may return an entry that another process has
    /// just replaced. Default: linearizable.
    /// </summary>
    public Consistency Consistency { get; set; }

    internal string PrefixIn(IServiceProvider services) =>
        services.PrefixOf(Store, ReferenceEquals(Prefix, PrefixDefault) ? null : Prefix, PrefixDefault);
}
