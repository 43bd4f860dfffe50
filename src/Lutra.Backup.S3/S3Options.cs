using Amazon.Runtime;

namespace Lutra;

/// <summary>How an <see cref="S3Destination"/> connects. What is null comes from AWS's standard variables and files.</summary>
public sealed class S3Options
{
    /// <summary>The URL of a store other than Amazon S3. Buckets are then addressed by path. Variable: AWS_ENDPOINT_URL_S3.</summary>
    public Uri? Endpoint { get; init; }

    /// <summary>The region of the bucket; with an endpoint it defaults to us-east-1. Variable: AWS_REGION.</summary>
    public string? Region { get; init; }

    /// <summary>Such as <see cref="BasicAWSCredentials"/>.</summary>
    public AWSCredentials? Credentials { get; init; }

    /// <summary>A request fails if it makes no progress for this long. Default: 20 seconds.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(20);
}
