using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Moldau.Client;
using Moldau.Client.EntityFrameworkCore;
using Moldau.Protocol;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Maps the administration of outbox and inbox to HTTP endpoints, which always require an authorization policy.</summary>
public static class KafkaDatabaseEndpoints
{
    private const int ListedMax = 1000;

    /// <summary>
    /// Maps <c>GET status</c>, <c>GET parked</c>, <c>POST parked/retry</c>, <c>POST parked/{messageId}/retry</c>,
    /// <c>DELETE parked/{messageId}</c> and <c>POST resume</c>.
    /// </summary>
    /// <param name="endpoints">The application.</param>
    /// <param name="prefix">The path below which the endpoints are.</param>
    /// <param name="policy">The name of the authorization policy that callers must satisfy.</param>
    /// <exception cref="InvalidOperationException">The context has no outbox.</exception>
    public static RouteGroupBuilder MapOutbox<TContext>(
        this IEndpointRouteBuilder endpoints,
        [StringSyntax("Route")] string prefix,
        string policy
    )
        where TContext : DbContext
    {
        OutboxAdmin admin = endpoints.ServiceProvider.GetService<OutboxAdmin<TContext>>()
            ?? throw new InvalidOperationException($"{typeof(TContext).Name} has no outbox: call AddOutbox");
        RouteGroupBuilder routes = Protected(endpoints, prefix, policy);
        routes.MapGet("status", (CancellationToken cancellation) => admin.GetStatusAsync(cancellation));
        routes.MapGet("parked", (int? limit, CancellationToken cancellation) => ListAsync(admin, limit ?? 100, cancellation));
        routes.MapPost("parked/retry", async (CancellationToken cancellation) => new { Records = await admin.RetryAllAsync(cancellation) });
        routes.MapPost("parked/{messageId}/retry", async (Guid messageId, CancellationToken cancellation) =>
            Outcome(await admin.RetryAsync(messageId, cancellation), messageId)
        );
        routes.MapDelete("parked/{messageId}", async (Guid messageId, CancellationToken cancellation) =>
            Outcome(await admin.DropAsync(messageId, cancellation), messageId)
        );
        routes.MapPost("resume", async (CancellationToken cancellation) =>
            await admin.ResumeAsync(cancellation)
                ? Results.NoContent()
                : Problem(StatusCodes.Status409Conflict, "the relay has not stopped")
        );
        return routes;
    }

    /// <summary>Maps <c>POST replay?group=GROUP&amp;topic=TOPIC</c>, optionally with <c>keepMessageIds=true</c>.</summary>
    /// <inheritdoc cref="MapOutbox" path="/param"/>
    /// <exception cref="InvalidOperationException">The context has no inbox.</exception>
    public static RouteGroupBuilder MapInbox<TContext>(
        this IEndpointRouteBuilder endpoints,
        [StringSyntax("Route")] string prefix,
        string policy
    )
        where TContext : DbContext
    {
        InboxAdmin admin = endpoints.ServiceProvider.GetService<InboxAdmin<TContext>>()
            ?? throw new InvalidOperationException($"{typeof(TContext).Name} has no inbox: call WithInbox for a worker");
        RouteGroupBuilder routes = Protected(endpoints, prefix, policy);
        routes.MapPost("replay", async (string group, string topic, bool? keepMessageIds, CancellationToken cancellation) =>
        {
            try
            {
                await admin.ReplayAsync(group, topic, keepMessageIds ?? false, cancellation);
                return Results.NoContent();
            }
            catch (KafkaException e)
            {
                bool isMissing = e.Code is ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException;
                return Problem(isMissing ? StatusCodes.Status404NotFound : StatusCodes.Status502BadGateway, e.Message);
            }
        });
        return routes;
    }

    private static RouteGroupBuilder Protected(IEndpointRouteBuilder endpoints, string prefix, string policy)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(policy);
        // With cookie authentication, a form on another site could otherwise post in the name of an operator.
        return endpoints
            .MapGroup(prefix)
            .RequireAuthorization(policy)
            .AddEndpointFilter(
                static async (call, next) =>
                    call.HttpContext.Request is var request
                    && HttpMethods.IsPost(request.Method)
                    && request.Headers["Sec-Fetch-Site"] == "cross-site"
                        ? Problem(StatusCodes.Status403Forbidden, "the request comes from a page of another site")
                        : await next(call)
            );
    }

    // Without keys and values, which an operator need not be allowed to read.
    private static async Task<IResult> ListAsync(OutboxAdmin admin, int limit, CancellationToken cancellation) =>
        limit is < 1 or > ListedMax
            ? Problem(StatusCodes.Status400BadRequest, $"limit must be between 1 and {ListedMax}")
            : Results.Ok(
                from row in await admin.ListParkedAsync(limit, cancellation)
                select new
                {
                    row.MessageId,
                    row.Topic,
                    row.Bytes,
                    AddedAt = DateTimeOffset.FromUnixTimeMilliseconds(row.AddedAtMs),
                    row.Error,
                }
            );

    private static IResult Outcome(bool isFound, Guid messageId) =>
        isFound ? Results.NoContent() : Problem(StatusCodes.Status404NotFound, $"no parked record has the message id {messageId}");

    private static IResult Problem(int status, string detail) => Results.Problem(detail, statusCode: status);
}
