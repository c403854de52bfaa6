using System.Security.Cryptography;
using System.Text;

namespace Moldau.Tables.Catalogs;

/// <summary>Signs requests with AWS Signature Version 4. Their query has at most one parameter, which is encoded already.</summary>
internal sealed class SigV4(string region, string service, string keyId, string secret, string? sessionToken)
{
    public void Sign(HttpRequestMessage request, byte[] body, DateTimeOffset now)
    {
        Uri uri = request.RequestUri!;
        (string time, string bodyHash) = (now.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'"), Hash(body));
        List<(string Name, string Value)> headers = [("host", uri.Authority), ("x-amz-content-sha256", bodyHash), ("x-amz-date", time)];
        if (sessionToken is not null)
            headers.Add(("x-amz-security-token", sessionToken));
        foreach ((string name, string value) in headers.Skip(1))
            request.Headers.TryAddWithoutValidation(name, value);
        // Every service but S3 encodes the path a second time.
        string path = service == "s3" ? uri.AbsolutePath : string.Join('/', uri.AbsolutePath.Split('/').Select(Uri.EscapeDataString));
        string names = string.Join(';', headers.Select(static header => header.Name));
        string lines = string.Concat(headers.Select(static header => $"{header.Name}:{header.Value}\n"));
        string canonical = $"{request.Method}\n{path}\n{uri.Query.TrimStart('?')}\n{lines}\n{names}\n{bodyHash}";
        string[] scope = [time[..8], region, service, "aws4_request"];
        string signed = $"AWS4-HMAC-SHA256\n{time}\n{string.Join('/', scope)}\n{Hash(Encoding.UTF8.GetBytes(canonical))}";
        byte[] signature = scope
            .Append(signed)
            .Aggregate(Encoding.UTF8.GetBytes("AWS4" + secret), static (key, text) =>
                HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text))
            );
        request.Headers.TryAddWithoutValidation(
            "Authorization",
            $"AWS4-HMAC-SHA256 Credential={keyId}/{string.Join('/', scope)}, SignedHeaders={names}, Signature={Convert.ToHexStringLower(signature)}"
        );
    }

    private static string Hash(byte[] bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));
}
