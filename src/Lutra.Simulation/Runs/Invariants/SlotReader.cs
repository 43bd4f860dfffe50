using System.Buffers.Binary;
using Lutra.Simulation.Machine.Disk;
using Lutra.Storage.Log.Slots;

namespace Lutra.Simulation.Runs.Invariants;

/// <summary>
/// Reads a slot file without the product's code path: the valid copy with the highest sequence of four (<see cref="SlotFile"/>).
/// </summary>
internal static class SlotReader
{
    private const int CopyBytes = SlotFile.SizeBytes / 4;
    private const int SequenceOffset = 16;
    private const int HeaderBytes = 24;

    /// <summary>False if no value was written yet. Damaged copies are skipped.</summary>
    public static bool TryRead(FileImage file, Span<byte> value)
    {
        Span<byte> copy = stackalloc byte[HeaderBytes + value.Length];
        ulong newest = 0;
        for (var offset = 0; offset < SlotFile.SizeBytes; offset += CopyBytes)
        {
            if (file.ReadDurable(copy, offset) < copy.Length
                || BinaryPrimitives.ReadUInt64LittleEndian(copy[SequenceOffset..]) is var sequence && sequence <= newest)
                continue;
            newest = sequence;
            copy[HeaderBytes..].CopyTo(value);
        }

        return newest > 0;
    }
}
