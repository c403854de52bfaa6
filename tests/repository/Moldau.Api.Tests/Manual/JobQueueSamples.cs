using Microsoft.Extensions.Hosting;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;
using Moldau.Client.Producing;
using Moldau.Testing;

namespace Moldau.Api.Tests.Manual;

/// <summary>Compiles the samples of docs/tasks/job-queue.md and docs/integrations/scheduled-records.md.</summary>
internal static class JobQueueSamples
{
    public static async Task WorkAsync(string[] args)
    {
        HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
        builder
            .AddKafka("kafka")
            .AddShareWorker<string, string, Mailer>("mails", group: "mailers", worker =>
                worker.InParallel(8).Retry(0, TimeSpan.Zero).SkipRetriesOn<FormatException>().DeadLetters("dlq.mails")
            );
        await builder.Build().RunAsync();
    }

    public static async Task ScheduleAsync(KafkaClient client)
    {
        await using var producer = new Producer(client);
        var reminders = new Producer<string, string>(producer, "reminders");
        var schedule = new Schedule("schedules", DateTimeOffset.UtcNow.AddDays(1)) { Id = "order-42" };
        await reminders.ScheduleAsync(new("anna", "Your order is waiting"), schedule);
        await producer.ProduceAsync(Schedule.Cancellation("schedules", "order-42"));
    }

    public static async Task TestAsync()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.StartSchedulerAsync("schedules", "reminders");
        var schedule = new Schedule("schedules", kafka.Clock.GetUtcNow().AddDays(1));
        await kafka.ProduceAsync(schedule.Wrap(new ProducerRecord("reminders", "wake up"u8.ToArray())));
        await kafka.AdvanceAsync(TimeSpan.FromDays(1));
        Assert.Equal("wake up", (await kafka.NextAsync("reminders")).Value);
    }
}

internal sealed class Mailer : IRecordHandler<string, string>
{
    public async Task HandleAsync(ConsumedRecord<string, string> job, CancellationToken cancellation)
    {
        if (job.Value == "slow")
            await Task.Delay(TimeSpan.FromSeconds(40), cancellation);
        if (File.Exists("outage"))
            throw new IOException("the mail server is down");
        if (job.Value == "odd" && !File.Exists("fixed"))
            throw new FormatException("there is no such template");
        Console.WriteLine($"sent {job.Value}");
    }
}
