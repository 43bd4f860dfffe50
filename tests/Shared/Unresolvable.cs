namespace Lutra.Testing;

internal static class Unresolvable
{
    /// <summary>A DNS label has at most 63 bytes, so the resolver rejects this host name without sending a query.</summary>
    public const string Address = "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx.invalid:1";
}
