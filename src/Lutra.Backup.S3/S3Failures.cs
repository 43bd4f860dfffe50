using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.SecurityToken;

namespace Lutra.Backup.S3;

/// <summary>Says why a request failed, and what to do.</summary>
internal static class S3Failures
{
    private const int TextLengthMax = 400;

    /// <param name="permission">What the request needs, such as s3:PutObject.</param>
    public static string Explain(Exception fault, string permission) => fault switch
    {
        AmazonS3Exception { StatusCode: not 0 } refusal => Explain(refusal, permission),
        _ when Causes(fault).OfType<AmazonSecurityTokenServiceException>().FirstOrDefault() is { StatusCode: not 0 } refusal =>
            Sentence($"STS refused the role ({refusal.ErrorCode}): {refusal.Message}"),
        AmazonUnmarshallingException when !IsConnectionFault(fault) => "The response is not from an S3 API. Check AWS_ENDPOINT_URL.",
        AmazonClientException or AmazonServiceException when fault.Message.Contains("resolve AWS credentials", StringComparison.Ordinal) =>
            "No credentials were found. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or check the profile or role.",
        _ when Causes(fault).OfType<AuthenticationException>().Any() => $"{Sentence(fault.GetBaseException().Message)} For a private CA, set AWS_CA_BUNDLE.",
        _ => Sentence(fault.GetBaseException().Message),
    };

    /// <summary>The store, or the service that issues its credentials, is overloaded or failing.</summary>
    public static bool IsTemporaryRefusal(Exception fault) => Causes(fault).OfType<AmazonServiceException>().Any(refusal =>
        (int)refusal.StatusCode is 408 or 429 or 500 or >= 502 || refusal.ErrorCode is "RequestTimeout" or "Throttling");

    /// <summary>A connection could not be made, stalled or broke off.</summary>
    public static bool IsConnectionFault(Exception fault) =>
        Causes(fault).Any(cause => cause is TimeoutException or IOException or SocketException);

    private static string Explain(AmazonS3Exception refusal, string permission) => refusal switch
    {
        { ErrorCode: "NoSuchBucket" } => "The bucket does not exist. Create it, or check its name and the endpoint.",

        // A missing object is no failure. This is a listing, whose bucket the service took for the name of an object.
        { ErrorCode: "NoSuchKey" } => "The endpoint seems to include the bucket. Remove the bucket's name from AWS_ENDPOINT_URL.",
        { ErrorCode: "InvalidAccessKeyId" } => "The access key is unknown. Check AWS_ACCESS_KEY_ID and the endpoint.",
        { ErrorCode: "SignatureDoesNotMatch" } => "The signature was rejected. Check AWS_SECRET_ACCESS_KEY.",
        { ErrorCode: "ExpiredToken" or "InvalidToken" or "InvalidTokenId" } => "The session token is invalid or has expired. Check AWS_SESSION_TOKEN.",
        { ErrorCode: "RequestTimeTooSkewed" } => "The clock of this machine differs too much from the server's. Synchronize it with NTP.",
        { ErrorCode: "PermanentRedirect" } or { StatusCode: HttpStatusCode.MovedPermanently } => "The bucket is in another region. Check AWS_REGION.",
        { ErrorCode: "AccessDenied" } when refusal.Message.Contains("kms:", StringComparison.Ordinal) =>
            $"{Sentence(refusal.Message)} The credentials need kms:GenerateDataKey and kms:Decrypt for the key of the bucket.",
        { ErrorCode: "AccessDenied" } => $"{Sentence(refusal.Message)} The credentials need the permission {permission}.",
        _ => Sentence($"HTTP {(int)refusal.StatusCode} ({refusal.ErrorCode}): {refusal.Message}"),
    };

    private static IEnumerable<Exception> Causes(Exception? fault)
    {
        for (; fault is not null; fault = fault.InnerException)
            yield return fault;
    }

    // The text may come from the server.
    private static string Sentence(string text) => $"{string.Concat(text.Take(TextLengthMax).Select(letter => char.IsControl(letter) ? ' ' : letter)).TrimEnd(' ', '.')}.";
}
