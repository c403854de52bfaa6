using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Mirroring;
using Moldau.Protocol;

namespace Moldau.Cli.Tests.Permissions;

/// <summary>Prepares one run of a command about a mirror with one topic, and removes both afterwards.</summary>
internal sealed class MirrorTrial(GuardedWard ward, string name, string topic) : IAsyncDisposable
{
    private readonly MirrorAdmin admin = new(ward.Ward.Client);

    private static CancellationToken Cancellation => Visit.Cancellation;

    /// <summary>Prepares a command as the manual's table names it.</summary>
    public async Task<CommandRun> PrepareAsync(string command)
    {
        string from = await ward.SourceAsync(),
            create = $"mirror create {name} --from {from} --topics {topic} --no-groups";
        await using KafkaClient source = KafkaClient.Create(from);
        await source.Admin.Topics.CreateAsync([new NewTopic(topic, 1)], cancellation: Cancellation);
        await WriteAsync(source);
        if (command == "mirror create")
            return Reaching(create, IsCopied);
        if (command == "apply of mirrors")
        {
            await File.WriteAllTextAsync(
                ward.PathOf(name),
                $"mirrors:\n  {name}: {{from: '{from}', topics: {topic}, groups: []}}",
                Cancellation
            );
            return Reaching($"apply -f {ward.PathOf(name)}", IsCopied);
        }

        await ward.DoAsync(create);
        await UntilAsync(IsCopied);
        if (command is "mirror resume" or "mirror continue")
            await admin.SetPausedAsync(name, isPaused: true, Cancellation);
        if (command == "mirror continue")
            await StopAsync(source);
        if (command == "mirror delete")
            await ward.DoAsync($"mirror failover {name} --yes");
        string run = $"{command} {name}";
        return command switch
        {
            "mirror status" => Printing(run, $"{topic}\tcopying"),
            "mirror verify" => Printing(run, "1 record\n"),
            "mirror alter" => Reaching($"{run} --throttle 1M", static each =>
                each.Definition.BytesPerSecond is not null && each.NotCopied.Count == 0
            ),
            "mirror pause" => Reaching(run, static each => each.IsPaused),
            "mirror resume" => Reaching(run, static each => !each.IsPaused),
            "mirror promote" => Reaching($"{run} --yes", static each => each.Topics is [{ State: TopicState.Promoted }]),
            "mirror failover" => Reaching($"{run} --yes", static each => each.Topics is [{ State: TopicState.FailedOver }]),
            "mirror continue" => Reaching($"{run} --yes", static each => each.Topics is [{ State: TopicState.Copying }]),
            "mirror delete" => new(run, async _ => await ExistsAsync() ? "is there" : "is gone", "is gone"),
            _ => throw new InvalidOperationException($"the manual lists '{command}', which has no trial"),
        };
    }

    public async ValueTask DisposeAsync()
    {
        if (!await ExistsAsync())
            return;
        await ward.DoAsync($"mirror failover {name} --yes");
        await admin.DeleteAsync(name, isDryRun: false, Cancellation);
    }

    private static bool IsCopied(MirrorStatus mirror) => mirror.Topics is [{ Partitions: [{ CopiedEnd: 1, Problem: null }] }];

    private static CommandRun Printing(string command, string text) => new(command, static run => Task.FromResult(run.Output), text);

    private CommandRun Reaching(string command, Predicate<MirrorStatus> condition) =>
        new(
            command,
            async run =>
            {
                if (run.ExitCode == 0)
                    await UntilAsync(condition);
                return "is reached";
            },
            "is reached"
        );

    private Task WriteAsync(KafkaClient source) => Application.WriteAsync(source, 1, _ => new ProducerRecord(topic, "x"u8.ToArray()));

    private async Task StopAsync(KafkaClient source)
    {
        await WriteAsync(source);
        await source.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(topic, 0)] = 2 }, Cancellation);
        await admin.SetPausedAsync(name, isPaused: false, Cancellation);
        await UntilAsync(static each => each.Topics is [{ State: TopicState.Stopped }]);
    }

    private async Task<bool> ExistsAsync() => (await admin.ListAsync(Cancellation)).Any(each => each.Definition.Name == name);

    private Task UntilAsync(Predicate<MirrorStatus> condition) =>
        Visit.UntilAsync(async () => condition(await admin.DescribeAsync(name, Cancellation)));
}
