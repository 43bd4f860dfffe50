namespace Lutra;

/// <summary>How the configuration provider reads a prefix.</summary>
public sealed class LutraConfigurationOptions
{
    /// <summary>Start without these keys if no server answers. A secret that cannot be decrypted is still an error.</summary>
    public bool Optional { get; init; }

    /// <summary>Follow changes, for <c>IOptionsMonitor</c> and other readers of the configuration.</summary>
    public bool ReloadOnChange { get; init; }

    /// <summary>
    /// Files with the private keys of <c>lutra secret keygen</c>. They are read again when a secret was encrypted for an unknown key.
    /// </summary>
    public IReadOnlyList<string> SecretKeyFiles { get; init; } = [];

    /// <summary>
    /// Called when the settings cannot be kept current: the store refuses them, it has been unavailable for 30 seconds, or a change has a
    /// secret that cannot be decrypted. The configuration keeps all its previous values meanwhile. By default, the message is written to
    /// standard error.
    /// </summary>
    public Action<LutraException>? OnReloadError { get; init; }

    /// <summary>Called when the settings are current again after such an error. By default, a line is written to standard error.</summary>
    public Action? OnReloadResumed { get; init; }
}
