using System.Numerics;
using System.Runtime.InteropServices;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Apply;

/// <summary>
/// A cache of the newest versions, without values, of the keys that the applier used last. Many writes go to keys that were just written or
/// compared, and finding those in the tables cost a quarter of a put. Sets of four slots, each for one short key; a new key replaces the
/// oldest in its set.
/// </summary>
/// <remarks>
/// It grows with the number of keys up to <see cref="CountDefault"/>, and further only once that many misses have read tables. A key in a
/// table brings its whole block into the block cache, so under a lasting load such misses cost more memory than the slots. But a larger
/// cache is filled by the same reads, so it saves nothing in a short burst, nor for new keys and those in the memtable.
/// </remarks>
internal sealed class RecentKeys
{
    /// <summary>Longer keys are not cached.</summary>
    public const int KeyBytesMax = 96;

    /// <summary>Takes 4.25 MiB.</summary>
    public const int CountDefault = 32_768;

    private const int Ways = 4;
    private const int SetsAtStart = 128;

    private readonly int setsMax;
    private Place[] places = [];
    private byte[] keys = [];
    private byte[] oldestOfSet = [];
    private int count;
    private long costlyMisses;

    /// <param name="countMax">The number of slots, at least 1; rounded up to four times a power of two.</param>
    public RecentKeys(int countMax)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(countMax, 1);
        setsMax = (int)BitOperations.RoundUpToPowerOf2((uint)(countMax + Ways - 1) / Ways);
        Allocate(Math.Min(SetsAtStart, setsMax));
    }

    // A set overflows long before the others are full, which is no reason to double a large cache.
    private bool IsTooSmall => places.Length < CountDefault || (count > places.Length / 2 && costlyMisses >= CountDefault);

    /// <summary>False if the key is not cached. True with version 0 if the key does not exist.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, out LiveKey live)
    {
        var place = Find(key, Hash(key));
        live = place < 0 ? default : places[place].Live;
        return place >= 0;
    }

    /// <summary>A key that was not found here had to be read from a table.</summary>
    public void CountCostlyMiss(ReadOnlySpan<byte> key)
    {
        if (key.Length <= KeyBytesMax)
            costlyMisses++;
    }

    /// <param name="live">Version 0 if the key does not exist.</param>
    public void Set(ReadOnlySpan<byte> key, in LiveKey live)
    {
        if (key.Length > KeyBytesMax)
            return;
        var hash = Hash(key);
        var place = Find(key, hash);
        if (place < 0)
        {
            if (places[OldestOf(hash)].KeyLength > 0 && IsTooSmall && oldestOfSet.Length < setsMax)
                Grow();
            place = TakeOldest(hash);
            count += places[place].KeyLength == 0 ? 1 : 0;
            key.CopyTo(keys.AsSpan(place * KeyBytesMax));
            places[place].Hash = hash;
            places[place].KeyLength = key.Length + 1;
        }

        places[place].Live = live;
    }

    public void Clear()
    {
        Array.Clear(places);
        count = 0;
    }

    private void Allocate(int sets)
    {
        places = new Place[sets * Ways];
        keys = GC.AllocateUninitializedArray<byte>(places.Length * KeyBytesMax);
        oldestOfSet = new byte[sets];
    }

    /// <summary>Doubles the number of sets. The keys of a set go to two of them, so all find a slot.</summary>
    private void Grow()
    {
        var (oldPlaces, oldKeys, firstOfSet) = (places, keys, oldestOfSet);
        Allocate(firstOfSet.Length * 2);
        for (var i = 0; i < oldPlaces.Length; i++)
        {
            // Oldest first, so that the order stays.
            var set = i / Ways;
            var old = (set * Ways) + ((firstOfSet[set] + i) % Ways);
            if (oldPlaces[old].KeyLength == 0)
                continue;
            var place = TakeOldest(oldPlaces[old].Hash);
            places[place] = oldPlaces[old];
            oldKeys.AsSpan(old * KeyBytesMax, KeyBytesMax).CopyTo(keys.AsSpan(place * KeyBytesMax));
        }
    }

    private int OldestOf(uint hash) => (SetOf(hash) * Ways) + oldestOfSet[SetOf(hash)];

    private int TakeOldest(uint hash)
    {
        var place = OldestOf(hash);
        oldestOfSet[SetOf(hash)] = (byte)((place + 1) % Ways);
        return place;
    }

    private int Find(ReadOnlySpan<byte> key, uint hash)
    {
        var first = SetOf(hash) * Ways;
        for (var place = first; place < first + Ways; place++)
        {
            ref var candidate = ref places[place];
            if (candidate.Hash == hash && candidate.KeyLength == key.Length + 1 && key.SequenceEqual(keys.AsSpan(place * KeyBytesMax, key.Length)))
                return place;
        }

        return -1;
    }

    private int SetOf(uint hash) => (int)(hash & (uint)(oldestOfSet.Length - 1));

    // Only selects the set: keys that collide are looked up in the tables, as without a cache.
    private static uint Hash(ReadOnlySpan<byte> key)
    {
        var hash = (uint)key.Length;
        for (; key.Length >= sizeof(ulong); key = key[sizeof(ulong)..])
            hash = BitOperations.Crc32C(hash, MemoryMarshal.Read<ulong>(key));
        foreach (var rest in key)
            hash = BitOperations.Crc32C(hash, rest);
        return hash;
    }

    private struct Place
    {
        public LiveKey Live;

        public uint Hash;

        /// <summary>The length of the key plus 1, so that 0 is an empty slot.</summary>
        public int KeyLength;
    }
}
