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
        return errors.Count > 0 ? ValidateOptionsResult.Fail(errors.Select(error => $"Lutra node: {error}")) : ValidateOptionsResult.Success;
    }
}
