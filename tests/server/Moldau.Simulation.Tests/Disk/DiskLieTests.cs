using Moldau.Fixtures;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Simulation.Tests.Disk;

public sealed class DiskLieTests
{
    [Fact]
    public void A_lost_flush_reports_success_and_a_power_cut_may_take_the_data()
    {
        int lost = 0;
        for (ulong seed = 0; seed < 50; seed++)
        {
            SimulatedDisk disk = new(seed) { Lie = DiskLieCatalog.LostFlushes(".log") };
            Write(disk, "/a.log");
            Write(disk, "/a.txt");
            disk.FlushDirectory("/");
            disk.PowerCut();
            if (disk.FileLength("/a.log") == 0)
                lost++;
            Assert.Equal(4, disk.FileLength("/a.txt"));
        }

        Assert.InRange(lost, 1, 49);
    }

    [Fact]
    public void A_hidden_failure_of_a_flush_throws_nothing()
    {
        SimulatedDisk disk = new(1) { Lie = new DiskLie { HidesFailedFlush = true } };
        disk.Faults.FailFlush(nth: 1);
        disk.Faults.FailFlush(nth: 2);
        Write(disk, "/a");
        disk.FlushDirectory("/");
        disk.Lie = DiskLie.None;
        disk.Faults.FailFlush();
        Assert.Equal(DiskFailure.Flush, Assert.Throws<DiskException>(() => Write(disk, "/b")).Failure);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_restart_affects_the_disk_and_its_copies(bool powerCut)
    {
        SimulatedDisk disk = new(1) { Lie = DiskLieCatalog.LostFiles("gone") };
        Write(disk, "/gone");
        Write(disk, "/kept");
        disk.FlushDirectory("/");
        foreach (SimulatedDisk each in new[] { disk.Clone(2), disk })
        {
            long operations = each.OperationCount;
            each.Faults.FailWrite();
            Assert.True(each.FileExists("/gone"));
            if (powerCut)
                each.PowerCut();
            else
                each.Kill();
            Assert.Equal(["kept"], each.ListFiles("/"));
            Assert.Equal(operations, each.OperationCount);
        }
    }

    private static void Write(SimulatedDisk disk, string path)
    {
        using IFile file = disk.Open(path, FileOpen.CreateEmpty);
        file.Write(0, "data"u8);
        file.Flush();
    }
}
