using Lutra.Hosting;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Microsoft.Extensions.Options;

namespace Lutra.Extensions.Node;

/// <summary>Checks the settings of the node when the host starts.</summary>
internal sealed class NodeSettingsValidation : IValidateOptions<LutraNodeSettings>
{
    public ValidateOptionsResult Validate(string? name, LutraNodeSettings options)
    {
        try
        {
            return Validate(options);
        }
        catch (ArgumentException invalid)
        {
            return ValidateOptionsResult.Fail($"Lutra node: {invalid.Message}");
        }
    }

    private static ValidateOptionsResult Validate(LutraNodeSettings options)
    {
        // With the addresses as they were set, so that errors name the right setting.
        var node = options.ToOptions() with { Mode = NodeMode.Hosted, Address = options.Address, PeerAddress = options.PeerAddress };
        List<string> errors = [.. HostRules.Errors(node), .. options.InMemory ? [] : ServerErrors(options, node)];

        // Replicas that all kept the default would wait for each other for ever.
        if (options.Label is null && node.Peers.Count > 1)
            errors.Add($"{nameof(options.Label)} is not set, but each of the {options.Peers.Count} {nameof(options.Peers)} needs one of its own.");
        if (options.Alone && (node.Peers.Count > 1 || node.Join))
            errors.Add("Alone is set, but Peers or Join names other replicas. Remove one of them.");
        if (new[] { options.PeerCertFile, options.PeerKeyFile, options.PeerCaFile }.Count(file => file is not null) is 1 or 2)
            errors.Add($"TLS needs all of {nameof(options.PeerCertFile)}, {nameof(options.PeerKeyFile)} and {nameof(options.PeerCaFile)}.");
        return errors.Count > 0 ? ValidateOptionsResult.Fail(errors.Select(error => $"Lutra node: {error}")) : ValidateOptionsResult.Success;
    }

    private static IEnumerable<string> ServerErrors(LutraNodeSettings settings, LutraNodeOptions node)
    {
        if (settings.ClientAddress is not { } address)
        {
            if (settings.InsecureListen || settings.CertFile is not null)
                yield return "InsecureListen and CertFile apply to ClientAddress, which is not set.";
            if (settings.AllowedHosts.Count > 0)
                yield return "AllowedHosts applies to ClientAddress, which is not set.";
            if (settings.Follow.TakeoverAddresses.Count > 0)
                yield return "Follow.TakeoverAddresses needs ClientAddress, which is not set.";
        }
        else if (PeerAddress.TryParse(address, out var fault) is not { } parsed)
            yield return $"ClientAddress is \"{address}\": {fault}.";
        else if (node.ListenForPeers && parsed == PeerAddress.TryParse(node.EffectivePeerAddress, out _))
            yield return $"ClientAddress is \"{address}\", where the node listens for its peers. Choose another port.";
        if ((settings.CertFile ?? settings.KeyFile ?? settings.TrustedCaFile) is not null && (settings.CertFile is null || settings.KeyFile is null))
            yield return "TLS for clients needs both CertFile and KeyFile.";
        if (settings.ClientCertAuth && settings.TrustedCaFile is null)
            yield return "ClientCertAuth needs TrustedCaFile.";
    }
}
