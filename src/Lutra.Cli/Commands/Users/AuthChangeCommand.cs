using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Users;

internal abstract class AuthChangeCommand(string name, string description) : ClientCommand(name, description)
{
    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var change = ChangeOf(parsed);
        await CheckAsync(client, parsed, change, cancellationToken);
        var done = await client.Users.ChangeAsync(change, cancellationToken);
        writer.Write(new JsonObject { ["revision"] = done.Revision.Value }, "OK");
        return ExitCode.Ok;
    }

    /// <summary>Creates the change. Throws <see cref="LutraException"/> if the arguments are invalid.</summary>
    protected abstract AuthChange ChangeOf(ParseResult parsed);

    /// <summary>Throws <see cref="LutraException"/> if the change looks like a mistake.</summary>
    protected virtual Task CheckAsync(ILutraClient client, ParseResult parsed, AuthChange change, CancellationToken cancellationToken) =>
        Task.CompletedTask;
}

/// <summary>A command whose arguments are names only.</summary>
internal sealed class NamesCommand : AuthChangeCommand
{
    private readonly Argument<string>[] names;
    private readonly Func<string[], AuthChange> change;

    public NamesCommand(string name, string description, string[] arguments, Func<string[], AuthChange> change)
        : base(name, description)
    {
        names = [.. arguments.Select(argument => new Argument<string>(argument) { Description = $"The name of the {argument}" })];
        this.change = change;
        foreach (var argument in names)
            Add(argument);
    }

    protected override AuthChange ChangeOf(ParseResult parsed) => change([.. names.Select(parsed.GetRequiredValue)]);
}
