using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Tests;

/// <summary>Keeps a copy of what a reading gave.</summary>
internal sealed class ReceivedKeys : IKeyReceiver
{
    public List<KeyValue> KeyValues { get; } = [];

    public void Begin() => KeyValues.Clear();

    public void Add(in FoundKey found) => KeyValues.Add(new KeyValue(
        found.Key.ToArray(), found.Value.ToArray(), new Revision(found.CreateRevision), new Revision(found.ModRevision), found.Version, found.Lease));
}
