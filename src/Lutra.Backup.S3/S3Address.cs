using System.Text;
using System.Text.RegularExpressions;

namespace Lutra.Backup.S3;

/// <param name="Prefix">Empty, or ends with '/'.</param>
internal sealed partial record S3Address(string Bucket, string Prefix)
{
    // A key has at most 1,024 bytes.
    private const int PrefixBytesMax = 512;

    /// <exception cref="ArgumentException">Its message does not repeat the URL, which might contain a password.</exception>
    public static S3Address Parse(string url)
    {
        if (Url().Match(url) is not { Success: true, Groups: var parts })
            throw new ArgumentException("An S3 destination has the form s3://bucket/prefix. The endpoint belongs in AWS_ENDPOINT_URL, and the credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.");
        var path = parts[2].Value.TrimEnd('/');
        if (path.Length == 0)
            return new S3Address(parts[1].Value, "");
        if (Encoding.UTF8.GetByteCount(path) > PrefixBytesMax || path.Split('/').Any(part => part is "" or "." or ".."))
            throw new ArgumentException($"The prefix of an S3 destination has at most {PrefixBytesMax} bytes, and none of its parts is empty, \".\" or \"..\".");
        return new S3Address(parts[1].Value, $"{path}/");
    }

    public override string ToString() => $"s3://{Bucket}/{Prefix}".TrimEnd('/');

    [GeneratedRegex(@"^s3://([A-Za-z0-9][A-Za-z0-9._-]{2,254})(?:/([^?#@\\\p{Cc}]*))?\z")]
    private static partial Regex Url();
}
