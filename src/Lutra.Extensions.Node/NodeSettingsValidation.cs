using Microsoft.Extensions.Options;

namespace Lutra.Extensions.Node;

/// <summary>Checks the settings of the node when the host starts.</summary>
internal sealed class NodeSettingsValidation : IValidateOptions<LutraNodeSettings>
{
    public ValidateOptionsResult Validate(string? name, LutraNodeSettings options)
    {
        var errors = options.ToOptions().Errors().ToList();

        // Replicas that all kept the default would wait for each other for ever.
        if (options.Label is null && options.Peers.Count > 1)
            errors.Add($"{nameof(options.Label)} is not set, but each of the {options.Peers.Count} {nameof(options.Peers)} needs one of its own.");
        if (new[] { options.PeerCertFile, options.PeerKeyFile, options.PeerCaFile }.Count(file => file is not null) is 1 or 2)
            errors.Add($"TLS needs all of {nameof(options.PeerCertFile)}, {nameof(options.PeerKeyFile)} and {nameof(options.PeerCaFile)}.");
        return errors.Count > 0 ? ValidateOptionsResult.Fail(errors.Select(error => $"Lutra node: {error}")) : ValidateOptionsResult.Success;
    }
}
