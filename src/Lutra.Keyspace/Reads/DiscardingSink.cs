using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Reads;

/// <summary>For a cursor that is read only to check or measure its keys.</summary>
internal sealed class DiscardingSink : IKeySink
{
    public static DiscardingSink Instance { get; } = new();

    public bool TryAdd(in FoundKey found) => true;

    public void Discard()
    {
    }
}
