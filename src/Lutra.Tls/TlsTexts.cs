namespace Lutra.Tls;

/// <summary>The content of the files as PEM text.</summary>
internal sealed record TlsTexts(string? Certificate, string? Key, string? TrustedCa, string? RevocationList)
{
    private const long FileBytesMax = 4 * 1024 * 1024;

    // The lists of large public CAs have this size.
    private const long RevocationListBytesMax = 64 * 1024 * 1024;

    /// <param name="pipes">The content of the files that were pipes. Opening a named pipe again would wait for another writer.</param>
    public static TlsTexts Read(TlsFiles files, Dictionary<string, string> pipes) => new(
        TextOf(files.CertificateFile, PemText.Certificate, FileBytesMax, pipes),
        TextOf(files.KeyFile, PemText.PrivateKey, FileBytesMax, pipes),
        TextOf(files.TrustedCaFile, PemText.Certificate, FileBytesMax, pipes),
        TextOf(files.RevocationListFile, RevokedCertificates.Label, RevocationListBytesMax, pipes));

    private static string? TextOf(string? file, string label, long bytesMax, Dictionary<string, string> pipes)
    {
        if (file is null)
            return null;
        if (pipes.TryGetValue(file, out var text))
            return text;
        try
        {
            if (new FileInfo(file).Length > bytesMax)
                throw new TlsException($"{file} is larger than {bytesMax} bytes, so it is not a {label.ToLowerInvariant()}.");
            using var stream = File.OpenRead(file);
            using var content = new MemoryStream(stream.CanSeek ? (int)Math.Min(stream.Length, bytesMax) : 0);
            stream.CopyTo(content);
            text = PemText.Decode(content.ToArray(), label);
            if (!stream.CanSeek)
                pipes[file] = text;
            return text;
        }
        catch (Exception fault) when (fault is (IOException or UnauthorizedAccessException) and not TlsException)
        {
            throw new TlsException($"{file} cannot be read: {fault.Message}", fault);
        }
    }
}
