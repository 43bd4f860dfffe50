// Puts, gets, compares and sets, and watches through Lutra's REST API, and goes on when a node fails.
//
//   LUTRA_ENDPOINTS=http://db1:2379,http://db2:2379,http://db3:2379 java -cp gson.jar Counter.java
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import java.io.*;
import java.net.*;
import java.time.Instant;
import java.util.*;
import java.util.function.Consumer;

public class Counter {
    record KeyValue(String key, String value, long revision) {}
    record Reply(List<KeyValue> keys, boolean succeeded) {}
    record Event(String type, KeyValue kv) {}
    record Message(long revision, boolean initial, List<Event> events) {}
    record Problem(String code, String detail) {}

    /** An error that another attempt would not cure. */
    static class RefusedException extends RuntimeException {
        final String code;

        RefusedException(Problem problem) {
            super(problem.toString());
            code = problem.code();
        }
    }

    static final List<String> ENDPOINTS =
        Arrays.stream(System.getenv("LUTRA_ENDPOINTS").split(",")).map(e -> e.contains("://") ? e : "http://" + e).toList();
    static final String USER = System.getenv().getOrDefault("LUTRA_USER", "");
    static final Gson GSON = new Gson();
    static volatile int current;

    public static void main(String[] args) throws Exception {
        call("PUT", "/key/demo/greeting", Map.of("value", "hello"));
        System.out.println("get: " + get("demo/greeting").orElseThrow().value());
        var watcher = new Thread(Counter::showChanges);
        watcher.setDaemon(true);
        watcher.start();
        while (true) {
            System.out.println("incremented: " + increment("demo/counter"));
            Thread.sleep(200);
        }
    }

    static void showChanges() {
        try {
            watch("demo/", message -> {
                if (message.initial()) System.out.println("watch: reset");
                for (var event : message.events())
                    System.out.println("watch: " + event.type() + " " + event.kv().key() + " " + Objects.toString(event.kv().value(), ""));
            });
        } catch (InterruptedException | RuntimeException error) {
            error.printStackTrace();
            System.exit(1);
        }
    }

    static Optional<KeyValue> get(String key) throws IOException, InterruptedException {
        return call("GET", "/keys?key=" + URLEncoder.encode(key, UTF_8), null).keys().stream().findFirst();
    }

    /** Compares and sets, and starts again if another client wrote the key first. */
    static long increment(String key) throws IOException, InterruptedException {
        while (true) {
            var found = get(key).orElse(new KeyValue(key, "0", 0));
            long count = Long.parseLong(found.value()) + 1;
            var txn = Map.of(
                "compare", List.of(Map.of("key", key, "revision", found.revision())),
                "then", List.of(Map.of("put", Map.of("key", key, "value", Long.toString(count)))));
            if (call("POST", "/txn", txn).succeeded()) return count;
        }
    }

    /** Delivers the current keys and then each change once. An initial message replaces all that came before. */
    static void watch(String prefix, Consumer<Message> handler) throws InterruptedException {
        // A message comes every second, so the timeout detects a frozen node. A node that is cut off ends the watch itself.
        var path = "/watch?progress_seconds=1&require_leader&prefix=" + URLEncoder.encode(prefix, UTF_8);
        long revision = 0;
        for (int node = current; ; node = (node + 1) % ENDPOINTS.size()) {
            var url = ENDPOINTS.get(node) + path + (revision == 0 ? "&initial" : "&revision=" + (revision + 1));
            try (var lines = new BufferedReader(new InputStreamReader(send("GET", url, null, null), UTF_8))) {
                for (String line; (line = lines.readLine()) != null; ) {
                    if (line.equals("event: error")) break; // If the error lasts, it is the status of the next request.
                    if (!line.startsWith("data:")) continue;
                    var message = parse(line.substring(5), Message.class);
                    handler.accept(message);
                    revision = Math.max(revision, message.revision());
                }
            } catch (RefusedException error) {
                if (!error.code.equals("compacted")) throw error;
                revision = 0;
            } catch (IOException error) {
                System.err.println("watch at " + ENDPOINTS.get(node) + ": " + error);
            }
            Thread.sleep(200);
        }
    }

    /** Tries the nodes in turn. All attempts of a write have the same idempotency key, so it is applied once. */
    static Reply call(String method, String path, Object body) throws IOException, InterruptedException {
        var idempotencyKey = method.equals("GET") ? null : UUID.randomUUID().toString();
        var deadline = Instant.now().plusSeconds(60);
        while (Instant.now().isBefore(deadline)) {
            int node = current;
            try (var response = send(method, ENDPOINTS.get(node) + path, idempotencyKey, body)) {
                return parse(new String(response.readAllBytes(), UTF_8), Reply.class);
            } catch (IOException error) {
                System.err.println(ENDPOINTS.get(node) + ": " + error);
                current = (node + 1) % ENDPOINTS.size();
                Thread.sleep(200);
            }
        }
        throw new IOException("The outcome of " + method + " " + path + " is unknown");
    }

    // Unlike HttpClient, HttpURLConnection has a timeout for a silent stream.
    static InputStream send(String method, String url, String idempotencyKey, Object body) throws IOException {
        var http = (HttpURLConnection) URI.create(url).toURL().openConnection();
        http.setConnectTimeout(3000);
        http.setReadTimeout(3000);
        http.setRequestMethod(method);
        if (!USER.isEmpty()) http.setRequestProperty("Authorization", "Basic " + Base64.getEncoder().encodeToString(USER.getBytes(UTF_8)));
        if (idempotencyKey != null) http.setRequestProperty("Idempotency-Key", idempotencyKey);
        if (body != null) {
            http.setRequestProperty("Content-Type", "application/json");
            http.setDoOutput(true);
            http.getOutputStream().write(GSON.toJson(body).getBytes(UTF_8));
        }
        int status = http.getResponseCode();
        if (status < 300) return http.getInputStream();
        try (var error = http.getErrorStream()) {
            if (error == null || Set.of(500, 502, 503, 504).contains(status)) throw new IOException("status " + status);
            throw new RefusedException(parse(new String(error.readAllBytes(), UTF_8), Problem.class));
        }
    }

    /** A node that fails can leave a response unfinished, which counts as a lost connection. */
    static <T> T parse(String json, Class<T> type) throws IOException {
        try {
            return GSON.getAdapter(type).fromJson(json);
        } catch (JsonParseException error) {
            throw new IOException(error);
        }
    }
}
