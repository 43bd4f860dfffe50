namespace Lutra.Recipes.Stores;

/// <summary>A client that retries within its calls. A lease or a probe can run out before such a call fails and gives its reason.</summary>
internal interface IRemoteClient
{
    /// <summary>Why calls do not succeed now, in sentences; null if no attempt has failed since the last success.</summary>
    string? Fault { get; }
}
