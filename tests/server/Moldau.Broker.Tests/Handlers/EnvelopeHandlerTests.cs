using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Controllers;
using Moldau.Broker.Handlers;
using Moldau.Broker.Requests;
using Moldau.Broker.Tests.Partitions;
using Moldau.Broker.Tests.Requests.Pipeline;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Tests.Handlers;

public sealed class EnvelopeHandlerTests
{
    [Fact]
    public void The_APIs_that_may_be_forwarded_are_those_of_Kafka()
    {
        using JsonDocument json = JsonDocument.Parse(File.ReadAllText(PeerLocator.Recorded("api-keys.json")));
        ApiKey[] ofKafka =
        [
            .. from key in json.RootElement.GetProperty("keys").EnumerateArray()
            where key.GetProperty("forwardable").GetBoolean()
            select (ApiKey)key.GetProperty("id").GetInt16(),
        ];
        Assert.Equal(ofKafka.Order(), EnvelopeHandler.Forwardable.Order());
    }

    /// <summary>
    /// An empty success would make clients miss the result of their topics. The broker that has forwarded the request tries again instead.
    /// </summary>
    [Fact]
    public async Task A_request_that_can_only_be_refused_by_closing_its_connection_is_answered_with_NOT_CONTROLLER()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1);
        var create = new ScriptedHandler<CreateTopicsRequest, CreateTopicsResponse>(
            ApiKey.CreateTopics,
            context =>
            {
                context.Handler.Refuse(context, ErrorCode.RequestTimedOut);
                return ValueTask.CompletedTask;
            },
            ListenerKind.Controller
        );
        EnvelopeRequest envelope = EnvelopeCodec.Pack(new CreateTopicsRequest(), 7, Access.Unrestricted);
        var backlog = new BacklogFilter(static _ => Task.FromResult<long?>(null), led.Scheduler, NullLogger.Instance);
        EnvelopeResponse response = await led.AskAsync(
            new EnvelopeHandler(() => new HandlerTable([create]), backlog, led.Scheduler),
            0,
            (EnvelopeRequest request) =>
                (request.RequestData, request.RequestPrincipal, request.ClientHostAddress) = (
                    envelope.RequestData,
                    envelope.RequestPrincipal,
                    envelope.ClientHostAddress
                )
        );
        Assert.Equal((ErrorCode.NotController, true), ((ErrorCode)response.ErrorCode, response.ResponseData is null));
    }
}
