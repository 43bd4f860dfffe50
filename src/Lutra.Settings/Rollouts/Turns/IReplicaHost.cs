using Lutra.Settings.Documents;

namespace Lutra.Settings.Rollouts.Turns;

/// <summary>What a replica has on its own machine: a log, and perhaps a fallback file.</summary>
internal interface IReplicaHost
{
    void Inform(string message);

    void Warn(string message);

    void SaveFallback(StoredSettings[] layers);

    /// <returns>Null if the replica has no such file.</returns>
    /// <exception cref="LutraException">The cause, if the file cannot be used or has the failed settings.</exception>
    SettingsVersion? LoadFallback(LutraException cause, SettingsVersion failed);
}
