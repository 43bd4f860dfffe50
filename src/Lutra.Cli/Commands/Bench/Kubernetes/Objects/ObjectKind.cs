using System.Buffers.Text;
using System.Runtime.CompilerServices;
using System.Text;
using Google.Protobuf;
using Lutra.Storage.Checksums;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Objects;

/// <summary>
/// The keys and values of one kind of object. Both follow from the object's id and the key's version, so whatever the store returns can
/// be checked without keeping any value.
/// </summary>
internal sealed class ObjectKind
{
    private const int NamespaceSize = 100 * ObjectId.GroupSize;

    private readonly ObjectTemplate[] templates;
    private readonly byte[] pattern;
    private readonly Range space, index, generation;

    // Checksums of the last two versions of each object that were found correct. Every API server gets each of them twice.
    private readonly ulong[] verified;

    /// <param name="name">The kind's directory below the prefix.</param>
    /// <param name="keyPattern">The rest of the key. N stands for a digit of the namespace, I of the index, G of the generation.</param>
    public ObjectKind(string prefix, string name, string keyPattern, string samples, int count, bool isWritten)
    {
        (Name, Count, IsWritten) = (name, count, isWritten);
        verified = new ulong[2 * Math.Max(count, 1)];
        templates = ObjectSamples.Of(samples);
        Start = ByteString.CopyFromUtf8($"{prefix}{name}/");
        End = ByteString.CopyFromUtf8($"{prefix}{name}0");
        pattern = [.. Start, .. Encoding.ASCII.GetBytes(keyPattern)];
        (space, index, generation) = (Digits('N'), Digits('I'), Digits('G'));

        Range Digits(char letter) => keyPattern.IndexOf(letter) is >= 0 and var first ? (Start.Length + first)..(Start.Length + keyPattern.LastIndexOf(letter) + 1) : default;
    }

    public string Name { get; }

    public int Count { get; }

    /// <summary>Whether its objects change after the fill.</summary>
    public bool IsWritten { get; }

    public ByteString Start { get; }

    public ByteString End { get; }

    public ByteString Key(ObjectId id)
    {
        var key = new byte[pattern.Length];
        WriteKey(key, id);
        return UnsafeByteOperations.UnsafeWrap(key);
    }

    /// <summary>The index may be <see cref="Count"/> or more.</summary>
    public bool TryParse(ReadOnlySpan<byte> key, out ObjectId id)
    {
        id = default;
        if (key.Length != pattern.Length)
            return false;
        _ = Utf8Parser.TryParse(key[index], out int number, out _);
        _ = Utf8Parser.TryParse(key[generation], out long count, out _);
        if (number < 0 || count < 0)
            return false;
        id = new ObjectId(number, count);
        Span<byte> expected = stackalloc byte[pattern.Length];
        WriteKey(expected, id);
        return key.SequenceEqual(expected);
    }

    public int LengthOf(ObjectId id) => TemplateOf(id).Length;

    public ByteString Value(ObjectId id, long version)
    {
        var value = GC.AllocateUninitializedArray<byte>(LengthOf(id));
        TemplateOf(id).Write(value, id, version);
        return UnsafeByteOperations.UnsafeWrap(value);
    }

    [SkipLocalsInit]
    public bool IsValue(ReadOnlySpan<byte> value, ObjectId id, long version)
    {
        var template = TemplateOf(id);
        if (value.Length != template.Length)
            return false;
        var stamp = ObjectId.Mix(ObjectId.Mix(id.Hash + (ulong)version) + Crc32C.Compute(value));
        ref var known = ref verified[((2L * id.Index) + (version & 1)) % verified.Length];
        if (Volatile.Read(ref known) == stamp)
            return true;
        Span<byte> expected = stackalloc byte[template.Length];
        template.Write(expected, id, version);
        if (!value.SequenceEqual(expected))
            return false;
        Volatile.Write(ref known, stamp);
        return true;
    }

    private static void WriteDigits(Span<byte> digits, long number)
    {
        for (var at = digits.Length - 1; at >= 0; at--, number /= 10)
            digits[at] = (byte)('0' + (number % 10));
    }

    private ObjectTemplate TemplateOf(ObjectId id) => templates[id.Group % templates.Length];

    private void WriteKey(Span<byte> key, ObjectId id)
    {
        pattern.CopyTo(key);
        WriteDigits(key[space], id.Index / NamespaceSize);
        WriteDigits(key[index], id.Index);
        WriteDigits(key[generation], id.Generation);
    }
}
