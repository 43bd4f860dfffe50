using System.Buffers.Text;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.History;

/// <summary>Where the next page begins. Clients hold it, so nothing in it is trusted.</summary>
/// <param name="Last">The last revision of the query, which the first page fixes.</param>
/// <param name="Change">The next change, in pages of changes.</param>
/// <param name="Key">The next key, in pages of keys.</param>
/// <param name="Run">How far the versions of that key were searched. Encoded only if the search has begun.</param>
internal readonly record struct PageToken(long Last, ChangePosition Change, ReadOnlyMemory<byte> Key = default, UserRun Run = default)
{
    /// <exception cref="LutraException">Invalid argument.</exception>
    public static PageToken? Parse(string? text)
    {
        if (text is null)
            return null;
        try
        {
            var source = new ByteReader(Base64Url.DecodeFromChars(text));
            var token = new PageToken(source.VarintSigned(), new ChangePosition(source.VarintSigned(), source.VarintUInt32()), source.Bytes());
            if (source.Remaining > 0)
                token = token with { Run = new UserRun(source.VarintSigned(), source.VarintSigned()) };
            source.ExpectEnd();
            return token is { Last: > 0, Change.Revision: >= 0 } ? token : throw new FormatException("A revision is out of range.");
        }
        catch (FormatException invalid)
        {
            throw new LutraException(LutraError.InvalidArgument, "The page token is invalid. Pass 'next' of the previous page unchanged.", invalid);
        }
    }

    public override string ToString()
    {
        var target = new ByteWriter();
        target.Varint(Last);
        target.Varint(Change.Revision);
        target.Varint((ulong)Change.Sub);
        target.Bytes(Key.Span);
        if (Run != default)
        {
            target.Varint(Run.Before);
            target.Varint(Run.End);
        }

        return Base64Url.EncodeToString(target.Written);
    }
}
