using CsCheck;
using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Classic;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups;

/// <summary>
/// Random requests of the members of one group, with appends and commits that sometimes fail. CsCheck prints the seed of a failure.
/// </summary>
public sealed class GroupModelTests
{
    private const int Members = 5;

    private enum Move
    {
        Proceed,
        ProceedAll,
        Join,
        Sync,
        Heartbeat,
        Commit,
        Leave,
        Silent,
        Wait,
        Settle,
        HoldCommits,
        ReleaseCommits,
        FailAppend,
        FailCommits,
        Delete,
    }

    [Fact]
    public void Random_requests_leave_one_leader_its_assignments_and_no_request_unanswered() =>
        Gen.Select(Moves, Gen.Int[0, Members - 1], Gen.Int[0, 20_000])
            .Array[20, 200]
            .Sample(moves => new Model().Play(moves.Select(move => (move.Item1, move.Item2, move.Item3))), iter: 300, threads: 1);

    [Fact]
    public void Well_behaved_members_all_get_an_assignment()
    {
        var model = new Model();
        model.Play(Enumerable.Range(0, 40).SelectMany(_ => new[] { (Move.ProceedAll, 0, 1_001), (Move.Wait, 0, 1_000) }));
        Assert.True(model.AssignedTogether >= 4, $"{model.AssignedTogether} assignments in groups of several");
    }

    /// <summary>Mostly the requests that a client would send next, so that groups become stable between the random ones.</summary>
    private static Gen<Move> Moves =>
        Gen.Frequency((40, Gen.Const(Move.ProceedAll)), (30, Gen.Const(Move.Proceed)), (25, Gen.Const(Move.Wait)), (30, Gen.Enum<Move>()));

    private sealed class Model
    {
        private readonly ShardDriver driver = new(new GroupConfig { MaxSize = 4 });
        private readonly GroupClient group;
        private readonly Actor[] actors;
        private readonly Dictionary<(ClassicGroup Group, int Generation), string> leaders = [];
        private readonly Dictionary<(ClassicGroup Group, int Generation, string Member), byte[]> assigned = [];
        private long? acknowledged;

        public int AssignedTogether { get; private set; }

        public Model()
        {
            group = new GroupClient(driver, "g");
            actors = [.. Enumerable.Range(0, Members).Select(index => new Actor(index, index < 2 ? $"static{index}" : null))];
            driver.Answered = Observe;
        }

        public void Play(IEnumerable<(Move Move, int Actor, int Number)> moves)
        {
            foreach (var (move, index, number) in moves)
                Step(move, actors[index], number);
            driver.NextAppend = ErrorCode.None;
            driver.CommitsAtOnce = true;
            driver.Commit();
            ForgetDeleted();
            ShardDriver loaded = driver.Reload();
            Assert.Equal(driver.Durable(), loaded.Durable());
            if (acknowledged is { } offset)
                Assert.Equal(offset, new GroupClient(loaded, "g").Fetch().CommittedOffset);

            // Without further requests, timeouts must answer everything that is parked.
            driver.Advance(1_000_000);
            Assert.Empty(driver.Outstanding);

            // Every member has a session, which ends without heartbeats.
            Assert.Empty(driver.Shard.Classic.Groups.Find("g")?.Members ?? []);
        }

        private void Step(Move move, Actor actor, int number)
        {
            switch (move)
            {
                case Move.Proceed:
                    Proceed(actor, number);
                    break;
                case Move.ProceedAll:
                    foreach (Actor each in actors)
                        Proceed(each, number);
                    break;
                case Move.Join:
                    Join(actor, number, actor.Instance is null || number % 2 == 0 ? actor.MemberId : "");
                    break;
                case Move.Sync:
                    Sync(actor);
                    break;
                case Move.Heartbeat:
                    Heartbeat(actor);
                    break;
                case Move.Commit:
                    Park(actor, () => group.Commit(number, actor.MemberId, actor.Generation, actor.Instance), number);
                    break;
                case Move.Leave:
                    group.Leave((actor.MemberId, actor.Instance));
                    break;
                case Move.Silent:
                    actor.Forget();
                    break;
                case Move.Wait:
                    driver.Advance(number / 4);
                    break;
                case Move.Settle:
                    driver.Advance(400_000);
                    break;
                case Move.HoldCommits:
                    driver.CommitsAtOnce = false;
                    break;
                case Move.ReleaseCommits:
                    driver.CommitsAtOnce = true;
                    driver.Commit();
                    break;
                case Move.FailAppend:
                    driver.NextAppend = ErrorCode.MessageTooLarge;
                    break;
                case Move.FailCommits:
                    driver.FailCommits(ErrorCode.RequestTimedOut);
                    acknowledged = null;
                    break;
                case Move.Delete:
                    driver.Ask((shard, now, token) => shard.DeleteGroups(now, ["g"], token));
                    break;
            }

            ForgetDeleted();
        }

        /// <summary>An acknowledged offset may have been deleted with its group.</summary>
        private void ForgetDeleted()
        {
            if (driver.Shard.OffsetStore.Committed.IsEmpty)
                acknowledged = null;
        }

        /// <summary>Sends what a client would send next: JoinGroup, SyncGroup or Heartbeat.</summary>
        private void Proceed(Actor actor, int number)
        {
            if (askers.Values.Any(asker => asker.Actor == actor && asker.Number < 0))
                return;
            if (actor.HasToJoin)
                Join(actor, number, actor.MemberId);
            else if (!actor.IsAssigned)
                Sync(actor);
            else
                Heartbeat(actor);
        }

        private void Join(Actor actor, int number, string memberId)
        {
            string[] protocols = number % 5 == 0 ? ["sticky", "range"] : ["range"];
            Park(actor, () => group.Join(memberId, actor.Instance, protocols, sessionMs: 6_000 + number), -1);
        }

        private void Heartbeat(Actor actor)
        {
            ErrorCode error = group.Heartbeat(actor.MemberId, actor.Generation, actor.Instance);
            if (error is ErrorCode.UnknownMemberId or ErrorCode.FencedInstanceId)
                actor.Forget();
            if (error != ErrorCode.None)
                actor.HasToJoin = true;
        }

        private void Sync(Actor actor)
        {
            int generation = actor.Generation;
            string memberId = actor.MemberId;
            (string, byte[])[] assignments =
            [
                .. actor.Listed.Select(member => (member, new[] { (byte)generation, (byte)actor.Index, (byte)member.Length })),
            ];
            bool isAwaited =
                driver.Shard.Classic.Groups.Find("g") is { State: ClassicGroupState.CompletingRebalance, AssignmentPending: false } awaiting
                && awaiting.IsLeader(memberId)
                && awaiting.Generation == generation;
            if (isAwaited)
            {
                ClassicGroup current = driver.Group("g");
                foreach (var (member, assignment) in assignments)
                    assigned.TryAdd((current, generation, member), assignment);
            }

            Park(actor, () => group.Sync(memberId, generation, assignments, actor.Instance), -1);
        }

        /// <summary>
        /// The senders of parked requests. A request may be answered before its token is returned, so that the sender is noted before.
        /// </summary>
        private readonly Dictionary<ReplyToken, Asker> askers = [];
        private Asker? asking;

        private void Park(Actor actor, Func<ReplyToken> ask, long number = 0)
        {
            // An answer that waits for a commit may come after the group was deleted, or created again.
            asking = new Asker(actor, driver.Shard.Classic.Groups.Find("g"), actor.Generation, actor.MemberId, number);
            ReplyToken token = ask();
            if (asking is { } asker && !driver.IsAnswered(token))
                askers[token] = asker;
            asking = null;
        }

        private void Observe(ReplyToken token)
        {
            if (!askers.Remove(token, out var asker))
            {
                if (asking is not { } now || token != driver.LastToken)
                    return;
                asker = now;
            }

            switch (driver.Answer<object>(token, exact: false))
            {
                case JoinGroupResponse response:
                    ObserveJoin(asker.Actor, response);
                    break;
                case SyncGroupResponse response:
                    ObserveSync(asker, response);
                    break;
                case OffsetCommitResponse when group.CommitError(token) == ErrorCode.None:
                    acknowledged = asker.Number;
                    break;
            }
        }

        private void ObserveJoin(Actor actor, JoinGroupResponse response)
        {
            var error = (ErrorCode)response.ErrorCode;
            if (error is ErrorCode.None or ErrorCode.MemberIdRequired or ErrorCode.UnknownMemberId)
                actor.MemberId = response.MemberId;
            if (error != ErrorCode.None)
                return;
            (actor.Generation, actor.HasToJoin, actor.IsAssigned) = (response.GenerationId, false, false);
            actor.Listed = [.. response.Members.Select(member => member.MemberId)];
            if (actor.Listed.Length == 0)
                return;
            Assert.Equal(response.MemberId, response.Leader);
            Assert.Contains(response.MemberId, actor.Listed);
            var key = (driver.Group("g"), response.GenerationId);
            if (!response.SkipAssignment && leaders.TryGetValue(key, out string? leader))
                Assert.Equal(leader, response.MemberId);
            leaders[key] = response.MemberId;
        }

        private void ObserveSync(Asker asker, SyncGroupResponse response)
        {
            var error = (ErrorCode)response.ErrorCode;
            if (error is ErrorCode.UnknownMemberId or ErrorCode.FencedInstanceId)
                asker.Actor.Forget();
            asker.Actor.IsAssigned = error == ErrorCode.None;
            asker.Actor.HasToJoin = error != ErrorCode.None;
            if (error != ErrorCode.None || response.Assignment.Length == 0)
                return;
            if (asker.Group!.Members.Count > 1)
                AssignedTogether++;
            Assert.Equal((byte)asker.Generation, response.Assignment[0]);

            // A static member that has restarted has the assignment of its former id.
            if (assigned.TryGetValue((asker.Group, asker.Generation, asker.MemberId), out byte[]? expected))
                Assert.Equal(expected, response.Assignment);
            else
                Assert.NotNull(asker.Actor.Instance);
        }
    }

    private sealed record Asker(Actor Actor, ClassicGroup? Group, int Generation, string MemberId, long Number);

    private sealed class Actor(int index, string? instance)
    {
        public int Index { get; } = index;

        public string? Instance { get; } = instance;

        public string MemberId { get; set; } = "";

        public int Generation { get; set; } = -1;

        public string[] Listed { get; set; } = [];

        public bool HasToJoin { get; set; } = true;

        public bool IsAssigned { get; set; }

        public void Forget() => (MemberId, Generation, Listed, HasToJoin) = ("", -1, [], true);
    }
}
