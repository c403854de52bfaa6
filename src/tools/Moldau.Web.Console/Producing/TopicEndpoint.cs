using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Moldau.Client;
using Moldau.Http;
using Moldau.Operations;
using Moldau.Web.Serving;
using Moldau.Web.Visitors;

namespace Moldau.Web.Producing;

/// <summary>
/// Takes records from programs that have no Kafka client: <c>POST /topics/NAME</c> and <c>/topics/NAME/partitions/N</c>, as Confluent's
/// REST proxy does. They are written as the user whose name and password come with the request.
/// </summary>
internal static class TopicEndpoint
{
    private const string Prefix = "/topics/",
        AnswerType = "application/vnd.kafka.v2+json";

    // The largest record in Base64.
    private const int BodyBytes = Visitor.RecordBytesMax / 10 * 14;

    // The error codes of a record that was not written.
    private const int Final = 1,
        Retriable = 2;

    // Messages are read in terminals, too.
    private static readonly JsonWriterOptions JsonOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns whether a request brings records.</summary>
    public static bool IsMeant(HttpRequest request) =>
        request.Method == "POST" && request.Path.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Writes the records, and answers when all of them are stored or refused.</summary>
    /// <param name="request">The request.</param>
    /// <param name="body">The body, which is read after the login.</param>
    /// <param name="reply">The reply.</param>
    /// <param name="find">Returns who has sent the request; null if he has not said it.</param>
    public static async Task AnswerAsync(HttpRequest request, RequestBody body, HttpReply reply, Func<Task<Visitor?>> find)
    {
        try
        {
            if (await find() is null)
                throw new ProducingException(401, 40101, "the request needs a user of the cluster and its password (HTTP Basic)");
            reply.IsForUser = true;
            (string topic, int? partition) = TargetOf(request.Path);
            var records = new ProducedRecords(topic, partition, request.Header("content-type"));
            ReadOnlyMemory<byte> content = await body.ReadAsync(BodyBytes);
            // The login is checked again, because a body can take minutes.
            RecordOutcome[] written = await RecordOutcome.WriteAsync((await find())!, records.Read(content));
            await SendAsync(reply, 200, json =>
            {
                json.WriteStartArray("offsets");
                foreach (RecordOutcome each in written)
                    Write(json, each);
                json.WriteEndArray();
                json.WriteNull("key_schema_id");
                json.WriteNull("value_schema_id");
            });
        }
        catch (ProducingException e)
        {
            await SendErrorAsync(reply, e.Status, e.Code, e.Message);
        }
        catch (PageException e)
        {
            await SendErrorAsync(reply, e.Status, e.Status * 100 + 1, e.Message);
        }
        catch (KafkaException e)
        {
            await SendErrorAsync(reply, 503, 50302, FailureText.Of(e));
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            await SendErrorAsync(reply, 503, 50302, "the login or the console has ended; some of the records may have been written");
        }
    }

    private static (string Topic, int? Partition) TargetOf(string path) =>
        path[Prefix.Length..].TrimEnd('/').Split('/') switch
        {
            [{ Length: > 0 } topic] => (TopicOf(topic), null),
            [{ Length: > 0 } topic, "partitions", var number] => int.TryParse(
                number,
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out int partition
            )
                ? (TopicOf(topic), partition)
                : throw new ProducingException(404, 40402, $"'{number}' is not the number of a partition"),
            _ => throw new ProducingException(404, 404, "records are sent to /topics/NAME or /topics/NAME/partitions/NUMBER"),
        };

    // The error of each record would repeat the name.
    private static string TopicOf(string escaped) =>
        Uri.UnescapeDataString(escaped) is { Length: <= Metadata.Limits.TopicNameLength } topic
            ? topic
            : throw new ProducingException(404, 40401, $"the name of a topic has at most {Metadata.Limits.TopicNameLength} characters");

    private static Task SendErrorAsync(HttpReply reply, int status, int code, string message) => SendAsync(reply, status, json =>
        {
            json.WriteNumber("error_code", code);
            json.WriteString("message", message);
        });

    private static Task SendAsync(HttpReply reply, int status, Action<Utf8JsonWriter> write)
    {
        using var body = new MemoryStream();
        using (var json = new Utf8JsonWriter(body, JsonOptions))
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }

        return reply.SendAsync(status, AnswerType, body.GetBuffer().AsMemory(0, (int)body.Length));
    }

    private static void Write(Utf8JsonWriter json, RecordOutcome outcome)
    {
        json.WriteStartObject();
        if (outcome.Failure is not { } failure)
        {
            json.WriteNumber("partition", outcome.Report.Partition.Partition);
            json.WriteNumber("offset", outcome.Report.Offset);
            json.WriteNull("error_code");
            json.WriteNull("error");
        }
        else
        {
            json.WriteNull("partition");
            json.WriteNull("offset");
            json.WriteNumber("error_code", failure.IsRetriable ? Retriable : Final);
            json.WriteString("error", failure.Message);
        }

        json.WriteEndObject();
    }
}
