using Moldau.Broker.Scheduling;

namespace Moldau.Broker.Tests.Scheduling;

public sealed class ChangeListTests
{
    private readonly ChangeList<Reader> list = new();

    [Fact]
    public void A_change_between_the_read_and_the_subscription_keeps_a_partition_due()
    {
        Reader reader = Add();
        reader.Read();

        list.Settle(
            static (each, _) =>
            {
                each.Change();
                return true;
            },
            0
        );

        Assert.Equal([reader], list.Due);
    }

    [Fact]
    public void A_partition_that_was_not_read_stays_due()
    {
        Reader reader = Add();
        reader.Read();
        list.MakeDue(reader);

        Settle();

        Assert.Equal([reader], list.Due);
    }

    [Fact]
    public void Only_changed_partitions_become_due_and_wake_the_owner()
    {
        Reader[] readers = [Add(), Add(), Add()];
        ReadDue();
        Assert.Equal((0, 3), (list.Due.Count, list.IdleCount));
        var waiter = new Waiter();
        list.Watchers.Add(waiter);

        readers[1].Change();
        readers[1].Change();

        Assert.True(waiter.IsDone);
        list.TakeReported();
        Assert.Equal([readers[1]], list.Due);
        Assert.Equal(2, list.IdleCount);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_removed_partition_never_becomes_due(bool hasChangedBefore)
    {
        Reader reader = Add();
        ReadDue();
        if (hasChangedBefore)
            reader.Change();

        list.Remove(reader);
        reader.Change();
        list.TakeReported();

        Assert.Equal((0, 0), (list.Due.Count, list.IdleCount));
    }

    [Fact]
    public async Task No_change_on_another_thread_is_missed()
    {
        Reader[] readers = [Add(), Add()];
        for (int round = 0; round < 200; round++)
        {
            Task changing = Task.Run(
                () =>
                {
                    for (int i = 0; i < 50; i++)
                        readers[i % 2].Change();
                },
                TestContext.Current.CancellationToken
            );
            for (int i = 0; i < 50; i++)
                ReadDue();
            await changing;

            ReadDue();

            Assert.All(readers, static each => Assert.True(each.IsIdle && each.HasReadAll));
        }
    }

    private Reader Add()
    {
        var reader = new Reader();
        list.Add(reader);
        return reader;
    }

    private void ReadDue()
    {
        list.TakeReported();
        list.Due.ForEach(static each => each.Read());
        Settle();
    }

    private void Settle() => list.Settle(static (_, _) => true, 0);

    private sealed class Reader : Subscriber<Reader>
    {
        private readonly Watchers watchers = new();
        private int end,
            read;

        public bool HasReadAll => read == Volatile.Read(ref end);

        public void Change()
        {
            Volatile.Write(ref end, end + 1);
            watchers.Wake();
        }

        public void Read()
        {
            Observe(watchers);
            read = Volatile.Read(ref end);
        }
    }
}
