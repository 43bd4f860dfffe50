using Lutra.Hosting;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Node;

/// <summary>Keeps a host from creating an empty store by mistake: in its working directory, or apart from the other replicas.</summary>
internal static class NewStoreRules
{
    /// <exception cref="InvalidOperationException">The node would create a store, and its settings are ambiguous.</exception>
    public static void Check(LutraNodeSettings settings, IHostEnvironment? environment)
    {
        if (settings.InMemory || environment?.IsDevelopment() == true || Remedies(settings).ToArray() is not [_, ..] remedies)
            return;
        var label = settings.ToOptions().Label;
        if (StoredNodes.Find(settings.Directory, label) is { HasCluster: true } or { IsRestored: true } or { IsInUse: true })
            return;
        throw new InvalidOperationException(
            $"Lutra node: there is no data in {Path.GetFullPath(Path.Combine(settings.Directory, label))}, and outside Development a new "
            + $"store must be asked for. {string.Join(' ', remedies)}");
    }

    private static IEnumerable<string> Remedies(LutraNodeSettings settings)
    {
        if (!Path.IsPathFullyQualified(settings.Directory))
            yield return "Set an absolute path, as in Lutra__Directory=/var/lib/shop, so that every start finds the same data.";
        if (settings is { Peers.Count: 0, Join: false, Alone: false })
            yield return "Set Lutra__Peers to all replicas, or Lutra__Alone=true if this is the only one.";
    }
}
