namespace Lutra.Tls;

/// <summary>
/// Certificates, keys and CAs that are reloaded when their files change. Thread-safe.
/// </summary>
internal sealed class Credentials
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    private readonly TlsFiles files;
    private readonly TimeProvider time;
    private readonly Action<string> tell;
    private readonly Lock gate = new();
    private readonly Dictionary<string, string> pipes = new(StringComparer.Ordinal);
    private TlsTexts texts;
    private volatile LoadedCredentials loaded;
    private long lookedAt;

    private Credentials(TlsFiles files, TimeProvider time, Action<string> tell)
    {
        (this.files, this.time, this.tell) = (files, time, tell);
        if (files is { CertificateFile: null, KeyFile: not null })
            throw new TlsException($"{files.KeyFile} is a private key without a certificate. Specify the certificate's file, too.");
        texts = TlsTexts.Read(files, pipes);
        loaded = LoadedCredentials.Parse(files, texts);
        lookedAt = time.GetTimestamp();
    }

    /// <param name="files">The files to read.</param>
    /// <param name="time">The clock for reloading.</param>
    /// <param name="tell">Receives a log line when changed files were loaded or are invalid.</param>
    /// <exception cref="TlsException">A file is invalid.</exception>
    public static Credentials Open(TlsFiles files, TimeProvider time, Action<string> tell) => new(files, time, tell);

    /// <summary>
    /// The credentials for a new connection. Checks the files at most once a second; if they are invalid, the previous ones stay in use.
    /// </summary>
    public LoadedCredentials Current
    {
        get
        {
            lock (gate)
            {
                if (time.GetElapsedTime(lookedAt) >= LookEvery)
                    Look();
                return loaded;
            }
        }
    }

    /// <summary>The credentials of the last check. Never waits for a file.</summary>
    internal LoadedCredentials Last => loaded;

    internal TlsFiles Files => files;

    /// <summary>Kept by the server that uses these credentials.</summary>
    internal TlsConnections Connections { get; } = new();

    /// <summary>Why the files could not be loaded at the last check; null if they are in use.</summary>
    internal string? ReloadFault { get; private set; }

    private void Look()
    {
        lookedAt = time.GetTimestamp();
        try
        {
            var now = TlsTexts.Read(files, pipes);
            if (now != texts)
            {
                loaded = LoadedCredentials.Parse(files, now);
                texts = now;
                tell($"Loaded new certificates from {files.CertificateFile ?? files.TrustedCaFile}.");
            }

            ReloadFault = null;
        }
        catch (TlsException fault)
        {
            // While files are being replaced they may not match for a moment.
            if (ReloadFault != fault.Message)
                tell($"Changed certificates are invalid, so the previous ones stay in use: {fault.Message}");
            ReloadFault = fault.Message;
        }
    }
}
