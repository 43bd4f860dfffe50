using Lutra.Abstractions.Keys;
using Lutra.Cli.Output;
using Lutra.Settings.Documents;

namespace Lutra.Cli.Documents;

/// <summary>Names once each binary key that a reader of settings leaves out, unless it has a lease, as the entries of caches do.</summary>
internal sealed class BinaryKeyNotes(int namedMax = KeyNames.Few)
{
    private readonly HashSet<string> named = new(StringComparer.Ordinal);

    public void Add(KeyValue skipped)
    {
        if (named.Count < namedMax && skipped.Lease == 0 && KeyKinds.Of(skipped) == KeyKind.Binary && named.Add(skipped.KeyText()))
            ErrorOutput.Note($"Binary data is no setting, and is left out: {SettingNames.Quote(skipped.KeyText())}.");
    }
}
