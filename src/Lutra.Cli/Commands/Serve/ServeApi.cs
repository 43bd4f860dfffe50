using Lutra.Cli.Documents;
using Lutra.Node.Model.Options;
using Lutra.Server;
using Lutra.Server.Auth;
using Lutra.Server.Calls.Auth;

namespace Lutra.Cli.Commands.Serve;

/// <summary>The options of the server.</summary>
internal static class ServeApi
{
    public static LutraServerOptions From(OptionValues values, string address, ServeTls tls, List<string> errors)
    {
        var options = LutraServerOptions.Of(values);
        return options with
        {
            Address = address,
            Tls = tls.Server,
            LabDirectory = Lab(values, errors),
            Rest = options.Rest with { FindYamlFault = YamlSyntax.FindFault },
            Auth = new() { CertificatesNameUsers = tls.Server is { ClientCertificateRequired: true }, Jwt = Jwt(values, errors) },
        };
    }

    private static JwtOptions? Jwt(OptionValues values, List<string> errors)
    {
        try
        {
            return JwtFlag.Parse(values.Get(OptionTable.AuthToken)!, File.ReadAllBytes);
        }
        catch (Exception fault) when (fault is FormatException or IOException or UnauthorizedAccessException)
        {
            errors.Add($"{values.OriginOf(OptionTable.AuthToken)}: {fault.Message.TrimEnd('.')}.");
            return null;
        }
    }

    /// <summary>The packaging puts the lab beside the program, under this name.</summary>
    private static string? Lab(OptionValues values, List<string> errors)
    {
        var folder = values.Get(OptionTable.LabDir) ?? Path.Combine(AppContext.BaseDirectory, $"lutra-lab-{LutraVersion.Text}");
        if (File.Exists(Path.Combine(folder, "_framework", "blazor.webassembly.js")))
            return folder;
        if (values.OriginOf(OptionTable.LabDir) is { } origin)
            errors.Add($"{origin} is \"{folder}\", but there is no lab in that directory. Build it with './pack artifacts lab'.");
        return null;
    }
}
