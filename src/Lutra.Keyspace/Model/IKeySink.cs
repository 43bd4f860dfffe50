using Lutra.Keyspace.Reads;

namespace Lutra.Keyspace.Model;

/// <summary>Takes the keys of a <see cref="ResultCursor"/>.</summary>
internal interface IKeySink
{
    /// <summary>The memory that it holds without a reservation of its own.</summary>
    long HeldBytes => 0;

    /// <summary>False if it needs only the lengths of the next values. Their bytes may then be anything.</summary>
    bool ReadsValues => true;

    /// <param name="found">Valid during the call.</param>
    /// <returns>False to end the slice. The next slice offers the same key again.</returns>
    bool TryAdd(in FoundKey found);

    /// <summary>Discards the keys of the current cursor, which starts over.</summary>
    void Discard();
}
