namespace Moldau.ObjectStores.Tests;

/// <summary>Checks requests and answers that no real server here shows.</summary>
[Trait("category", "full")]
public sealed class S3AnswerTests
{
    [Fact]
    public async Task No_request_has_a_newer_checksum_than_MD5_a_chunked_signature_or_an_operation_id()
    {
        await using var service = new FakeService(FakeService.Answer("200 OK"));
        using IObjectStore store = Open(service, "storage.s3.storage.class=STANDARD_IA");
        await store.PutAsync("a", Bytes(100), Token);
        await store.DeleteAsync(["a", "b"], Token);
        await store.GetAsync("a", 1, Token);
        Assert.Equal(4, service.Requests.Count);
        Assert.StartsWith("PUT /bucket/prod/a ", service.Requests.First(), StringComparison.Ordinal);
        Assert.Contains("STANDARD_IA", service.Requests.First(), StringComparison.Ordinal);
        Assert.All(service.Requests, static head => Assert.DoesNotMatch("(?i)checksum|chunked|streaming|trailer|x-id=", head));
    }

    [Theory]
    [InlineData("503 Slow Down", "SlowDown", ObjectStoreFailure.Throttled)]
    [InlineData("400 Bad Request", "AuthorizationHeaderMalformed", ObjectStoreFailure.NoSuchStore)]
    [InlineData("403 Forbidden", "SignatureDoesNotMatch", ObjectStoreFailure.Denied)]
    [InlineData("409 Conflict", "ConditionalRequestConflict", ObjectStoreFailure.Unavailable)]
    public async Task An_error_has_its_kind_and_no_secret_that_the_server_echoes(string status, string code, ObjectStoreFailure expected)
    {
        await using var service = new FakeService(
            FakeService.Answer(status, $"<Error><Code>{code}</Code><Message>token-42</Message></Error>")
        );
        using IObjectStore store = Open(service, "storage.aws.session.token=token-42");
        string message = await FailsAsync(expected, () => store.GetAsync("a", 1, Token));
        Assert.Contains(code, message, StringComparison.Ordinal);
        Assert.DoesNotContain("token-42", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_write_that_MinIO_denies_during_a_deletion_beside_it_is_sent_again_with_its_condition()
    {
        await using var service = new FakeService(FakeService.Answer("200 OK"));
        service.FirstAnswers.Enqueue(Forbidden("AccessDenied"));
        using IObjectStore store = Open(service);
        Assert.True(await store.PutIfAbsentAsync("a", Bytes(100), Token));
        Assert.Equal(2, service.Requests.Count);
        Assert.All(service.Requests, static head => Assert.Matches(@"(?is)^(?=.*If-None-Match: \*)(?=.*Content-Length: 100\b)", head));
    }

    [Theory]
    [InlineData("AccessDenied", 4)]
    [InlineData("SignatureDoesNotMatch", 1)]
    public async Task A_write_that_stays_forbidden_is_denied(string code, int requests)
    {
        await using var service = new FakeService(Forbidden(code));
        using IObjectStore store = Open(service);
        await FailsAsync(ObjectStoreFailure.Denied, () => store.PutAsync("a", Bytes(100), Token));
        Assert.Equal(requests, service.Requests.Count);
    }

    [Theory]
    [InlineData("206 Partial Content", 10, ObjectStoreFailure.Unavailable)]
    [InlineData("200 OK", 3, ObjectStoreFailure.Invalid)]
    public async Task A_body_that_is_cut_or_ignores_the_range_is_no_short_object(string status, int length, ObjectStoreFailure expected)
    {
        await using var service = new FakeService(FakeService.Answer(status, "abc", length: length));
        using IObjectStore store = Open(service);
        await FailsAsync(expected, () => store.ReadAsync("a", 1, new byte[10], Token));
    }

    [Fact]
    public async Task An_object_in_Glacier_is_listed_as_archived_and_its_read_does_not_blame_the_access_key()
    {
        string[] classes = ["STANDARD", "GLACIER_IR", "GLACIER", "DEEP_ARCHIVE"];
        string contents = string.Concat(
            classes.Select(static each => $"<Contents><Key>prod/{each}</Key><Size>1</Size><StorageClass>{each}</StorageClass></Contents>")
        );
        await using FakeService listing = new(FakeService.Answer("200 OK", $"<ListBucketResult>{contents}</ListBucketResult>")),
            reading = new(FakeService.Answer("403 Forbidden", "<Error><Code>InvalidObjectState</Code></Error>"));
        using IObjectStore listed = Open(listing),
            read = Open(reading);
        Assert.Equal(
            [false, false, true, true],
            await listed.ListAsync("", Token).Select(static each => each.IsArchived).ToListAsync(Token)
        );
        string message = await FailsAsync(ObjectStoreFailure.Archived, () => read.ReadAsync("a", 0, new byte[1], Token));
        Assert.DoesNotContain("access key", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_silent_server_fails_the_call_in_its_time()
    {
        await using var service = new FakeService(null);
        using IObjectStore store = Open(service, "storage.s3.api.call.timeout=200");
        Assert.Contains(
            "no answer in time",
            await FailsAsync(ObjectStoreFailure.Unavailable, () => store.GetAsync("a", 1, Token)),
            StringComparison.Ordinal
        );
    }

    private static string Forbidden(string code) => FakeService.Answer("403 Forbidden", $"<Error><Code>{code}</Code></Error>");

    private static IObjectStore Open(FakeService service, params string[] keys) =>
        OpenUrl(
            $"s3://bucket/prod?region=auto&endpoint={service.Endpoint}",
            Pairs(["storage.aws.access.key.id=id", "storage.aws.secret.access.key=secret-17", .. keys])
        );
}
