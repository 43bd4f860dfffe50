using System.CommandLine;
using Lutra.Cli.Client;

namespace Lutra.Cli.Commands.Programs;

/// <summary>Keeps our login from a program that is given its settings, and so seldom needs the store.</summary>
internal sealed class PassUserOption : Option<bool>
{
    public PassUserOption()
        : base("--pass-user") => Description = $"Let the program inherit {ClientUserFlag.UserVariable}, with its password";

    /// <summary>Call it once the client has read the login.</summary>
    public void Apply(ParseResult parsed)
    {
        if (!parsed.GetValue(this))
            Environment.SetEnvironmentVariable(ClientUserFlag.UserVariable, null);
    }
}
