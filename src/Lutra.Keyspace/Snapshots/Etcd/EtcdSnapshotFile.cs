using System.Collections.Immutable;
using System.Security.Cryptography;
using Lutra.Keyspace.Auth;
using Lutra.Storage.Bolt;
using Lutra.Storage.Files;

namespace Lutra.Keyspace.Snapshots.Etcd;

/// <summary>An etcd snapshot: the image of the database and its SHA-256; or the database file of a member, which has no hash.</summary>
internal static class EtcdSnapshotFile
{
    // The image's length is a multiple of this, so the file length shows whether a hash follows.
    private const int ImageStepBytes = 512;

    private const int ReadBytes = 64 * 1024;

    /// <summary>Whether the file begins like an etcd database; the rest is not checked.</summary>
    public static bool Recognises(IFile file) => BoltFile.Recognises(file);

    /// <summary>Reads every record of a file. On return the file can be restored.</summary>
    /// <param name="skipHashCheck">Accept a file without a hash or with a wrong one.</param>
    /// <param name="progress">Receives values from 0 to 1.</param>
    /// <exception cref="DamagedFileException">The file is damaged or truncated.</exception>
    /// <exception cref="LutraException">It has no hash, or exceeds a limit of the keyspace.</exception>
    public static EtcdSnapshotContents Check(IFile file, bool skipHashCheck, Action<double> progress) =>
        Check(file, skipHashCheck, nameof(skipHashCheck), progress);

    /// <param name="skipOption">What the hosting program calls <paramref name="skipHashCheck"/>, for messages.</param>
    internal static EtcdSnapshotContents Check(IFile file, bool skipHashCheck, string skipOption, Action<double> progress)
    {
        ArgumentNullException.ThrowIfNull(file);
        ArgumentNullException.ThrowIfNull(progress);

        // Checked before the hash, so that a truncated file is reported as truncated.
        using (new EtcdSnapshotReader(file))
        {
        }
        var hasHash = file.Length % ImageStepBytes == SHA256.HashSizeInBytes;
        if (!hasHash && !skipHashCheck)
        {
            throw new LutraException(
                LutraError.InvalidArgument,
                $"{file.Path} has no trailing hash: it is truncated, or it is a copy of member/snap/db rather than the output of "
                + $"'etcdctl snapshot save'. For a copy made while etcd was stopped, use {skipOption}.");
        }
        var imageBytes = file.Length - (hasHash ? SHA256.HashSizeInBytes : 0);
        var hash = HashOf(file, imageBytes, progress);
        if (hasHash && !skipHashCheck)
            RequireHash(file, imageBytes, hash);
        return Count(file, hash, progress);
    }

    private static EtcdSnapshotContents Count(IFile file, ImmutableArray<byte> hash, Action<double> progress)
    {
        var (leases, records) = (0L, 0L);
        using var reader = new EtcdSnapshotReader(file);
        while (reader.Next())
        {
            if (reader.IsLease)
                leases++;
            else if (++records % 10_000 == 0)
                progress((1 + reader.Progress) / 2);
        }
        progress(1);
        return new EtcdSnapshotContents(
            file.Length, hash, reader.Digest, reader.Revision, reader.CompactRevision, reader.AppliedIndex, records, leases, reader.Auth)
        {
            RaisedTo = reader.RaisedTo,
        };
    }

    private static ImmutableArray<byte> HashOf(IFile file, long lengthBytes, Action<double> progress)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[ReadBytes];
        for (var at = 0L; at < lengthBytes;)
        {
            var read = file.Read(buffer.AsSpan(0, (int)Math.Min(buffer.Length, lengthBytes - at)), at);
            if (read == 0)
                throw new DamagedFileException(file.Path, at, "the file was truncated while it was being read");
            hash.AppendData(buffer.AsSpan(0, read));
            at += read;
            progress((double)at / lengthBytes / 2);
        }
        return [.. hash.GetHashAndReset()];
    }

    private static void RequireHash(IFile file, long imageBytes, ImmutableArray<byte> hash)
    {
        var said = new byte[SHA256.HashSizeInBytes];
        if (file.Read(said, imageBytes) < said.Length || !hash.AsSpan().SequenceEqual(said))
            throw new DamagedFileException(file.Path, imageBytes, "SHA-256 mismatch; copy the file again from its source");
    }
}

/// <param name="Sha256">The hash of the file without the hash at its end.</param>
/// <param name="Digest">A hash of all records.</param>
/// <param name="CompactRevision">0 if nothing was compacted.</param>
/// <param name="AppliedIndex">The last entry of etcd's log that the snapshot contains.</param>
/// <param name="Versions">Versions of keys, including deletions.</param>
internal sealed record EtcdSnapshotContents(
    long LengthBytes, ImmutableArray<byte> Sha256, ImmutableArray<byte> Digest, Revision Revision, Revision CompactRevision, ulong AppliedIndex, long Versions, long Leases,
    AuthState Auth)
{
    /// <inheritdoc cref="EtcdSnapshotReader.RaisedTo"/>
    internal long RaisedTo { get; init; }
}
