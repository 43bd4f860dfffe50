using System.CommandLine;

namespace Lutra.Cli.Input;

internal sealed class LocalOption : Option<bool>
{
    public LocalOption()
        : base("--local") => Description = "Read from the connected node without contacting the leader; may be stale";

    public ReadOptions Of(ParseResult parsed) => new(parsed.GetValue(this) ? Consistency.Local : Consistency.Linearizable);
}
