# An ensemble with the variables and the volumes of the official image. Each server names itself 0.0.0.0, as many files do.
x-server: &server
  image: zookeeper:3.9

services:
  zoo1:
    <<: *server
    environment:
      ZOO_MY_ID: 1
      ZOO_SERVERS: server.1=0.0.0.0:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181
    volumes: [data1:/data, datalog1:/datalog]
  zoo2:
    <<: *server
    environment:
      ZOO_MY_ID: 2
      ZOO_SERVERS: server.1=zoo1:2888:3888;2181 server.2=0.0.0.0:2888:3888;2181 server.3=zoo3:2888:3888;2181
    volumes: [data2:/data, datalog2:/datalog]
  zoo3:
    <<: *server
    environment:
      ZOO_MY_ID: 3
      ZOO_SERVERS: server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=0.0.0.0:2888:3888;2181
    volumes: [data3:/data, datalog3:/datalog]

volumes: { data1: {}, data2: {}, data3: {}, datalog1: {}, datalog2: {}, datalog3: {} }
