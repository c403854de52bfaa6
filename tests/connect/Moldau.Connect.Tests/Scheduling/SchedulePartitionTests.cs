using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Connect.Scheduling;
using Moldau.Connect.Sources;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Connect.Tests.Scheduling;

#pragma warning disable CA5394 // The values have to repeat with the seed.

public sealed class SchedulePartitionTests
{
    private const long Today = 1_800_000_000_000;

    private static readonly TopicPartition Name = new("schedules", 0);

    [Theory]
    [InlineData("1800000000000", Today)]
    [InlineData("2027-01-15T08:00:00Z", Today)]
    [InlineData("2027-01-15T09:00+01:00", Today)]
    [InlineData("2027-01-15T08:00:00.25Z", Today + 250)]
    [InlineData("2027-01-15T08:00:00.250000001Z", Today + 250)]
    [InlineData("1800000000", null)]
    [InlineData("1800000000000000", null)]
    [InlineData("2027-01-15T08:00:00", null)]
    [InlineData("-5", null)]
    [InlineData("", null)]
    public void A_time_is_in_milliseconds_or_has_a_zone(string text, long? expected)
    {
        RecordHeader[] headers = [RecordHeader.FromText(Schedule.AtHeader, text), RecordHeader.FromText(Schedule.TopicHeader, "out")];
        var schedule = new ScheduleHeaders(RecordAt(0, new ProducerRecord(Name.Topic, default) { Headers = headers }));
        Assert.Equal(expected, schedule.Flaw is null ? schedule.AtMs : null);
    }

    [Fact]
    public void Each_schedule_is_delivered_once_and_not_early_through_crashes_replacements_and_changes_of_the_clock()
    {
        for (int seed = 0; seed < 300; seed++)
            new History(seed).Play();
    }

    private static ScheduleRecord RecordAt(long offset, ProducerRecord record) =>
        ScheduleRecord.Of(new ConsumedRecord(Name, offset, record.Key, record.Value, record.Headers.Span));

    /// <summary>Plays the task and an exactly-once worker: the records of a poll count only with its offset.</summary>
    private sealed class History(int seed)
    {
        private readonly Random random = new(seed);
        private readonly List<ScheduleRecord> log = [];
        private readonly Dictionary<string, int> latest = [];
        private readonly Dictionary<int, long> times = [];
        private readonly HashSet<int> required = [],
            forbidden = [],
            delivered = [],
            malformed = [],
            refused = [];
        private IReadOnlyDictionary<string, object?>? stored;
        private ScheduleOutput output = null!;
        private SchedulePartition partition = null!;
        private ScheduleTurn[] loading = [];
        private long nowMs = Today,
            latestMs = Today;

        public void Play()
        {
            Start();
            for (int step = 0; step < 400; step++)
            {
                int choice = random.Next(100);
                if (choice < 40)
                    Write();
                else if (choice < 55)
                    nowMs += random.Next(20_000);
                else if (choice < 57)
                    nowMs -= random.Next(200_000);
                else
                    Poll(crashes: choice < 61);
                latestMs = Math.Max(latestMs, nowMs);
            }

            nowMs = latestMs + 1_000_000;
            for (int i = 0; partition.Position < log.Count || partition.Pending > 0; i++)
            {
                Assert.True(i < 2000, $"seed {seed} does not end");
                Poll(crashes: false);
            }

            Assert.True(required.IsSubsetOf(delivered), $"seed {seed}: {string.Join(' ', required.Except(delivered))} were lost");
            Assert.True(malformed.SetEquals(refused), $"seed {seed}: malformed schedules were not reported");
        }

        private void Start()
        {
            var settings = new ScheduleSettings(Name.Topic, new HashSet<string> { "out" }, "dlq");
            var rules = new ScheduleRules(
                settings,
                ((string[])[Name.Topic, "out", "dlq"]).ToDictionary(static each => each, static _ => TopicFacts.Unknown)
            );
            output = new ScheduleOutput("c", rules, NullLogger.Instance);
            // Room for a few records, so that most are loaded.
            partition = new SchedulePartition(
                Name,
                stored is null ? new ScheduleProgress("id") : ScheduleProgress.Parse(stored),
                output,
                1500
            );
            loading = [];
        }

        private void Write()
        {
            int number = log.Count;
            string? id = random.Next(2) == 0 ? $"id{random.Next(8)}" : null;
            var record = new ProducerRecord("out", Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture)));
            // A successor that comes when its predecessor is due may or may not be in time.
            if (id is not null && latest.Remove(id, out int former) && required.Remove(former) && times[former] > latestMs)
                forbidden.Add(former);
            if (random.Next(8) == 0)
            {
                log.Add(RecordAt(number, id is null ? record : Schedule.Cancellation(Name.Topic, id)));
                if (id is null)
                    malformed.Add(number);
                return;
            }

            // Whole seconds, so that many have the same time.
            times[number] = (nowMs / 1000 + random.Next(-20, 300)) * 1000;
            log.Add(
                RecordAt(number, new Schedule(Name.Topic, DateTimeOffset.FromUnixTimeMilliseconds(times[number])) { Id = id }.Wrap(record))
            );
            required.Add(number);
            if (id is not null)
                latest[id] = number;
        }

        private void Poll(bool crashes)
        {
            output.Clear();
            if (loading.Length > 0 && random.Next(2) == 0)
            {
                partition.Queue.EndLoad(loading.Select(turn => HeldSchedule.Of(turn, log[(int)turn.Offset])));
                loading = [];
            }

            if (loading.Length == 0 && !partition.IsResuming)
                loading = partition.Queue.BeginLoad(nowMs);
            if (partition.NeedsEnd(nowMs))
                partition.EndFound(nowMs, log.Count);
            partition.Deliver(nowMs);
            foreach (ScheduleRecord record in log.Skip((int)partition.Position).Take(random.Next(12)))
                partition.Read(record, nowMs);
            partition.Deliver(nowMs);
            partition.Commit();
            if (crashes)
                Start();
            else
                Store();
        }

        private void Store()
        {
            foreach (SourceRecord record in output.Records)
            {
                stored = record.SourceOffset ?? stored;
                if (record.IsOffsetOnly)
                    continue;
                int number = int.Parse((byte[])record.Value!, CultureInfo.InvariantCulture);
                Assert.True((record.Topic == "out" ? delivered : refused).Add(number), $"seed {seed}: {number} is written twice");
                Assert.False(forbidden.Contains(number), $"seed {seed}: {number} was replaced in time");
                Assert.True(times.GetValueOrDefault(number) <= nowMs, $"seed {seed}: {number} is early");
            }
        }
    }
}
