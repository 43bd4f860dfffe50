using Lutra;

var builder = Host.CreateApplicationBuilder(args);
builder.AddLutraNode(settings => settings.Backup.AddScheme("s3", url => new S3Destination(url)));
using var host = builder.Build();
await host.StartAsync();
var node = host.Services.GetRequiredService<LutraNode>();
Console.ReadLine(); // until the backup has its first base copy
await node.PutAsync("name", "otter");
await host.StopAsync();

var options = new LutraNodeOptions { Backup = new BackupOptions(new S3Destination("s3://bucket/prefix")) };
Console.WriteLine(options.Backup.Destination.Location);
