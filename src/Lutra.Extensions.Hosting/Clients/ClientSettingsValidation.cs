using Lutra.Tls;
using Microsoft.Extensions.Options;

namespace Lutra.Extensions.Hosting.Clients;

/// <summary>Checks the settings of one client when the host starts.</summary>
internal sealed class ClientSettingsValidation(string client) : IValidateOptions<LutraClientSettings>
{
    public ValidateOptionsResult Validate(string? name, LutraClientSettings options)
    {
        if (name != client)
            return ValidateOptionsResult.Skip;
        try
        {
            options.ToOptions();
            return ValidateOptionsResult.Success;
        }
        catch (Exception invalid) when (invalid is LutraException or TlsException)
        {
            return ValidateOptionsResult.Fail($"The settings of the Lutra client '{client}' are invalid: {invalid.Message}");
        }
    }
}
