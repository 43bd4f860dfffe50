namespace Lutra.Abstractions.Keys;

/// <summary>A folder is a prefix that ends in a separator, <c>/</c> or <c>:</c>.</summary>
internal static class KeyFolder
{
    /// <summary>The empty prefix is the root folder.</summary>
    public static bool Is(ReadOnlySpan<byte> prefix) => prefix is [] or [.., (byte)'/' or (byte)':'];

    /// <summary>Ends a prefix with a separator, so that <c>shop</c> excludes <c>shop2/</c>.</summary>
    public static string Of(string prefix) => prefix is [.., not ('/' or ':')] ? prefix + '/' : prefix;
}
