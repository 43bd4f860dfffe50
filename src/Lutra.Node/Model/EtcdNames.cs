using System.Security.Cryptography;
using System.Text;
using Lutra.Node.Model.Options;

namespace Lutra.Node.Model;

/// <summary>
/// etcd takes any text as the name of a member or the token of a cluster. One that Lutra does not take is replaced by a text that is
/// derived from it alone, so that all nodes agree. Directories have these names, so the rule must never change.
/// </summary>
internal static class EtcdNames
{
    private const int KeptMax = 40;
    private const int HashBytes = 4;

    /// <summary>The id of the node with this name.</summary>
    public static string LabelOf(string name) => Label.TryParse(name, out _) is null ? Derive(name) : name;

    /// <summary>The default of <c>--data-dir</c>.</summary>
    public static string DirectoryOf(string name) => $"{name}.etcd";

    public static string ClusterNameOf(string token) => OptionTable.Cluster.Bounds!.Contains(token.Length) ? token : Derive(token);

    private static string Derive(string text)
    {
        var kept = text.SkipWhile(character => !char.IsAsciiLetterOrDigit(character)).Take(KeptMax)
            .Select(character => char.IsAsciiLetterOrDigit(character) || character is '.' or '-' ? character : '_');
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, HashBytes));
        return $"{string.Concat(kept.DefaultIfEmpty('n'))}-{hash}";
    }
}
