using Lutra.Keyspace.Model;

namespace Lutra.Server.Calls.Results;

/// <summary>The encoding of results in one API. Each part is written as its beginning, its keys or inner parts, and its end.</summary>
internal abstract class ResultFormat
{
    public abstract ResponseOutput Output { get; }

    /// <summary>The most keys for one <see cref="WriteKeys"/> of a streamed result.</summary>
    public virtual int ChunkKeysMax => int.MaxValue;

    /// <summary>Whether <see cref="SizeBytes"/> depends on the bytes of a value, and not only on its length.</summary>
    public virtual bool MeasuresValues => true;

    /// <summary>The encoded size of a key, or an upper bound if the format announces no sizes.</summary>
    public abstract int SizeBytes(in FoundKey found);

    /// <summary>Appends a key to <see cref="ResultPart.Encoded"/>.</summary>
    public abstract void Encode(ResultPart part, in FoundKey found, bool isFirst);

    public virtual void Begin(ResultPart part)
    {
    }

    /// <summary>Moves <see cref="ResultPart.Encoded"/> to the response.</summary>
    public abstract void WriteKeys(ResultPart part, bool areLast);

    public virtual void End(ResultPart part)
    {
    }
}
