using Moldau.Raft;
using Moldau.Runtime;

namespace Moldau.Broker.Quorum.Network;

/// <summary>
/// Exchanges messages between the raft core and the other replicas. Responses and requests that arrive are posted to the raft loop.
/// </summary>
internal sealed class RaftMessenger(RaftCore core, VoterConnections voters, CommandQueue commands, IScheduler scheduler, QuorumClock clock)
{
    private readonly PendingResponses responses = new();

    /// <summary>Gets a function that returns whether the core is told that the host of a node has refused a connection.</summary>
    public required Func<int, bool> ReportsRefusalsOf { get; init; }

    /// <summary>Gets what completes the requests. Used on the raft loop.</summary>
    public required HistoryCheck History { get; init; }

    /// <summary>Sends a request of the core, and passes the result to the core later.</summary>
    public void Send(SendRequest sent) => _ = scheduler.Start("raft request", () => ExchangeAsync(sent));

    /// <summary>Completes a request of another replica.</summary>
    public void Respond(long token, RaftResponse response) => responses.Complete(token, response);

    /// <summary>
    /// Passes a request of another replica to the core. Returns its response; null if this replica is stopping or has too much to do.
    /// </summary>
    public Task<RaftResponse?> ReceiveAsync(RaftRequest request) =>
        PostAsync(token => core.Receive(clock.NowMs, token, History.Incoming(request)));

    /// <summary>Answers another replica on the raft loop, without the core. Returns null like <see cref="ReceiveAsync"/>.</summary>
    public Task<RaftResponse?> AnswerAsync(Func<RaftResponse> answer) => PostAsync(token => Respond(token, answer()));

    /// <summary>Sends a request that the core does not know of. Its response, or null, is handled on the raft loop.</summary>
    public void Ask(VoterNode to, RaftRequest request, Action<RaftResponse?> handle) => _ = scheduler.Start("raft request", async () =>
        {
            RaftResponse? response = await voters.SendAsync(to, request);
            commands.PostResult(() => handle(response));
        });

    /// <summary>Ends the requests of other replicas without a response. Called when the loop has ended.</summary>
    public void Close() => responses.Close();

    private Task<RaftResponse?> PostAsync(Action<long> receive)
    {
        if (responses.Add() is not { } pending)
            return Task.FromResult<RaftResponse?>(null);
        if (!commands.TryPost(() => receive(pending.Token)))
            responses.Complete(pending.Token, null);
        return pending.Response;
    }

    private async Task ExchangeAsync(SendRequest sent)
    {
        bool isRefused = false;
        RaftResponse? response = await voters.SendAsync(sent.To, sent.Request, () => isRefused = ReportsRefusalsOf(sent.To.Id));
        // A full queue counts as a lost response: the core repeats the request after its timeout.
        commands.TryPost(() =>
        {
            if (isRefused)
                core.Refused(clock.NowMs, sent.To.Id, sent.CorrelationId);
            else if (response is null)
                core.Unanswered(clock.NowMs, sent.To.Id, sent.CorrelationId);
            else
                core.Answered(clock.NowMs, sent.To.Id, sent.CorrelationId, response);
        });
    }
}
