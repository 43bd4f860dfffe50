namespace Lutra;

/// <summary>How the configuration provider reads a prefix.</summary>
public sealed class LutraConfigurationOptions
{
    /// <summary>
    /// Start without these settings if there are none, no server answers, or the options refuse them. A secret that cannot be decrypted
    /// is still an error.
    /// </summary>
    public bool Optional { get; init; }

    /// <summary>Follow changes, for <c>IOptionsMonitor</c> and other readers of the configuration.</summary>
    public bool ReloadOnChange { get; init; }

    /// <summary>
    /// A prefix apart from the settings, under which the host's replicas report to <c>lutra rollout status</c> and find the last good
    /// settings. Implies <see cref="ReloadOnChange"/>.
    /// </summary>
    public string? Rollout { get; init; }

    /// <summary>A file in which to keep the last good settings, to start from when the store is down. Secrets stay encrypted.</summary>
    public string? FallbackFile { get; init; }

    /// <summary>
    /// Files with the private keys of <c>lutra secret keygen</c>. They are read again when a secret was encrypted for an unknown key.
    /// </summary>
    public IReadOnlyList<string> SecretKeyFiles { get; init; } = [];

    /// <summary>
    /// Called when the settings cannot be kept current: the store denies them or has been unavailable for 30 seconds, or a change is
    /// refused. The configuration keeps all its previous values meanwhile. By default, the message goes to the host's log.
    /// </summary>
    public Action<LutraException>? OnReloadError { get; init; }

    /// <summary>Called when the settings are current again after such an error. By default, a line goes to the host's log.</summary>
    public Action? OnReloadResumed { get; init; }
}
