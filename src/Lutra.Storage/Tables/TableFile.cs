namespace Lutra.Storage.Tables;

/// <param name="Number">Unique in its folder and never reused.</param>
/// <param name="Checksum">CRC32C of the whole file.</param>
internal sealed record TableFile(ulong Number, string Path, long LengthBytes, uint Checksum);
